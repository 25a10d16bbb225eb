namespace Cavra.Actors.Assurance;

/// <summary>How release assurance acts by itself.</summary>
/// <param name="LiveRetries">Whether the retry worker's schedule carries out retries that somebody accepted, or only says what it would do.</param>
public sealed record AssuranceOptions(bool LiveRetries = false);
