namespace Cavra.Actors.Queries;

/// <summary>Reads instance-wide counts for metric gauges. Every server in a cluster reports the same values.</summary>
public interface IInstallationCounts
{
    /// <summary>Reads all counts in a single SQL statement.</summary>
    Task<ImmutableArray<InstallationCount>> Read(CancellationToken cancellationToken);
}

/// <summary>One value of an instance-wide gauge.</summary>
/// <param name="Gauge">The gauge's name.</param>
/// <param name="Label">The label name; empty if the gauge has only one value.</param>
/// <param name="Of">The label value, such as a state or a notification provider.</param>
public sealed record InstallationCount(string Gauge, string Label, string Of, double Value);
