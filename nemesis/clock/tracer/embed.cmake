# Writes FILE to OUT as the C array vdso_image, padded so that vdso_image_size is a whole number of words.
file(READ ${FILE} content HEX)
string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," content "${content}")
file(WRITE ${OUT} "const unsigned char vdso_image[] = {${content}0,0,0,0,0,0,0};
const long vdso_image_size = sizeof vdso_image / 8 * 8;\n")
