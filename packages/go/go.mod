module klamm

go 1.27.0
