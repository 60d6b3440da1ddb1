"""Observes the public interfaces of a build by running its programs.

Each observation is a fact: one line of text that stays true for as long as the interface exists.
"""
