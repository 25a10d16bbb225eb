namespace Cavra.Actors.Application.Operations;

/// <summary>Registered only on a trial copy of an installation, which must not act in the original's place.</summary>
public sealed class TrialMode;
