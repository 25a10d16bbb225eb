[assembly: Trait("Tier", "Slow")]
