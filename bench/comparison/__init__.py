"""The parts of bench/compare.py, and their results."""
