module transfers

go 1.27
