namespace Cavra.Actors.Assurance;

/// <summary>Options for the scheduled work of release assurance.</summary>
/// <param name="LiveRetries">Whether scheduled runs of the retry worker perform accepted retries. If false, they are dry runs.</param>
public sealed record AssuranceOptions(bool LiveRetries = false);
