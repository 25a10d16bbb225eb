namespace Cavra.Actors.Simulation;

/// <summary>Identifies one injected fault by its kind and its 1-based position among faults of that kind in the run.</summary>
internal readonly record struct FaultOccurrence(string Fault, int Number)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Fault}:{Number}");
}
