namespace Cavra.Actors.Simulation.Silos;

/// <summary>The scheduling options that the attributes of the interface method specify for a call.</summary>
[Flags]
internal enum CallFlags : byte
{
    None = 0,
    AlwaysInterleave = 1,
    ReadOnly = 2,
    OneWay = 4,
}
