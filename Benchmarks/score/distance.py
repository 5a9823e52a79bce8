"""Edit distance that is fast enough for whole newspaper pages."""


def edit_distance(first: str, second: str) -> int:
    """The Levenshtein distance, by Myers's bit-parallel algorithm (1999) with one long integer per column."""
    if not first:
        return len(second)
    positions: dict[str, int] = {}
    for index, character in enumerate(first):
        positions[character] = positions.get(character, 0) | 1 << index
    ones = (1 << len(first)) - 1
    # A set bit marks a row whose distance is one more (`rises`) or one less (`falls`) than that of the row above.
    rises, falls = ones, 0
    for character in second:
        matches = positions.get(character, 0) | falls
        diagonal = (((matches & rises) + rises) ^ rises) | matches
        grows = (falls | ones ^ (diagonal | rises)) << 1 | 1
        shrinks = (rises & diagonal) << 1
        rises = (shrinks | ones ^ (diagonal | grows)) & ones
        falls = grows & diagonal & ones
    return len(second) + rises.bit_count() - falls.bit_count()
