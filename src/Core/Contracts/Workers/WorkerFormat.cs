using Cavra.Actors.Operations;

namespace Cavra.Actors.Workers;

/// <summary>Admits workers: a standard worker gets work only from servers of its own data format. A custom worker has no format.</summary>
public static class WorkerFormat
{
    /// <summary>Only the standard worker sends this label. Custom workers are free to use <see cref="FormatLevel.Label"/> for anything.</summary>
    public const string StandardLabel = "plan_format";

    /// <summary>The labels with which this release's standard worker registers.</summary>
    public static ImmutableSortedDictionary<string, string> Labels { get; } = new[] { StandardLabel, FormatLevel.Label }
        .ToImmutableSortedDictionary(name => name, _ => FormatLevel.Newest.ToString(CultureInfo.InvariantCulture), StringComparer.Ordinal);

    /// <summary>Returns a worker's format. A custom worker counts as having this release's.</summary>
    public static int Read(IReadOnlyDictionary<string, string> labels) =>
        !labels.ContainsKey(StandardLabel) ? FormatLevel.Newest
        : int.TryParse(labels.GetValueOrDefault(FormatLevel.Label), NumberStyles.None, CultureInfo.InvariantCulture, out var format) ? format
        : FormatLevel.Unreported;

    /// <summary>Returns why a worker gets no new work, or null if its format is this server's.</summary>
    public static string? FindMismatch(IReadOnlyDictionary<string, string> labels) => Read(labels) switch
    {
        FormatLevel.Newest => null,
        < FormatLevel.Newest and var format => FormattableString.Invariant(
            $"needs an upgrade to the servers' release (its data format is {format}, theirs is {FormatLevel.Newest})"),
        var format => FormattableString.Invariant(
            $"is newer than the servers, which need an upgrade (its data format is {format}, theirs is {FormatLevel.Newest})"),
    };
}
