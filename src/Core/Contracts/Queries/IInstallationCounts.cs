namespace Cavra.Actors.Queries;

/// <summary>How much of everything there is in the whole installation, for operators' gauges. The same from every host of a cluster.</summary>
public interface IInstallationCounts
{
    /// <summary>Reads all of it in one statement.</summary>
    Task<ImmutableArray<InstallationCount>> Read(CancellationToken cancellationToken);
}

/// <summary>One number.</summary>
/// <param name="Gauge">Name of its gauge.</param>
/// <param name="Label">What <paramref name="Of"/> is; empty when there is only one number.</param>
/// <param name="Of">Whose number it is: a state, a connector.</param>
/// <param name="Value">The number.</param>
public sealed record InstallationCount(string Gauge, string Label, string Of, double Value);
