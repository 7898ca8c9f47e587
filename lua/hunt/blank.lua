-- A hunt applies its options once, to a run of this schedule. Each job then puts its own schedule in its place.
return schedule "blank" { summary = "A schedule without faults." }
