"""The leaf-spine fabric of make_fabric.py, in which every packet is counted at every port."""
