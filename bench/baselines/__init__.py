"""The systems that bench/compare.py measures beside Homeport."""
