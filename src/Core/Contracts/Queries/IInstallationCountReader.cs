namespace Cavra.Actors.Queries;

/// <summary>Reads instance-wide counts for metric gauges. Every server in a cluster reports the same values.</summary>
public interface IInstallationCountReader
{
    /// <summary>Reads all counts in a single SQL statement.</summary>
    Task<ImmutableArray<InstallationCount>> ReadCountsAsync(CancellationToken cancellationToken);

    /// <summary>Reads the database server's version and its current time.</summary>
    Task<(string Version, DateTimeOffset Now)> ReadDatabaseStatusAsync(CancellationToken cancellationToken);
}

/// <summary>One value of an instance-wide gauge.</summary>
/// <param name="Gauge">The gauge's name.</param>
/// <param name="Label">The label name; empty if the gauge has only one value.</param>
/// <param name="LabelValue">The label value, such as a state or a notification provider.</param>
public sealed record InstallationCount(string Gauge, string Label, string LabelValue, double Value);
