"""Translates the names of the nodes."""


def node_id(name: str) -> str:
    """Assay counts from n1 and Maelstrom from n0, which a node may rely on."""
    return f"n{int(name[1:]) - 1}"
