using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>The calculated effect of a step on one host.</summary>
/// <param name="Before">The inspected paths before the step. Null if the login user cannot see enough.</param>
/// <param name="After">The same paths after the step.</param>
internal sealed record HostPreview(string Text, Dictionary<string, HostFile>? Before, Dictionary<string, HostFile>? After) : IChangePreview
{
    /// <summary>The output of an optional preview that could not be calculated.</summary>
    internal const string NoDiffText = "no diff is available";

    /// <summary>Formats what approvers read if the files may be rewritten first.</summary>
    internal Func<string>? FormatEstimate { get; init; }

    internal string EstimatedText => FormatEstimate?.Invoke() ?? Text;

    /// <summary>Whether the result of an earlier step could not be calculated.</summary>
    internal bool OmitsEarlierStep { get; init; }

    internal string Fingerprint { get; init; } = "";

    /// <summary>The refusal that saving the files is expected to meet, or null.</summary>
    internal PreviewException? Obstacle { get; init; }

    /// <summary>Whether the step writes content that could not be calculated.</summary>
    internal bool HasUnknownContent { get; init; }

    internal bool HasOnlyPublicFiles { get; init; }

    /// <summary>Whether the preview is from before the approval, so that only identical files confirm it.</summary>
    public bool IsCached { get; init; }

    /// <summary>An approval that was given without a diff stays valid if one can be calculated later.</summary>
    public IEnumerable<string> FormatEquivalentTexts() => [NoDiffText + "\n"];

    public bool IsResultOf(IChangePreview approved) =>
        approved is HostPreview { After: { } result, HasUnknownContent: false } && !HasUnknownContent
        && Before is not null && After is not null
        && result.Keys.Union(After.Keys, StringComparer.Ordinal).All(path => IsAndStays(
            result.GetValueOrDefault(path, HostFile.Absent),
            Before.GetValueOrDefault(path, HostFile.Absent),
            After.GetValueOrDefault(path, HostFile.Absent)));

    /// <summary>Accepts whatever services write while they stop. Types, modes and owners are still verified.</summary>
    internal HostPreview AllowAnyContent() => this with
    {
        After = After?.ToDictionary(
            entry => entry.Key,
            entry => entry.Value.Kind == HostFileKind.File ? entry.Value with { Digest = null } : entry.Value,
            StringComparer.Ordinal),
    };

    /// <summary>Returns a path whose saved state is not the inspected one, or null.</summary>
    internal string? FindMismatchBefore(Dictionary<string, HostFile> saved) =>
        saved.FirstOrDefault(entry => !IsExpected(Before?.GetValueOrDefault(entry.Key), entry.Value)).Key;

    /// <summary>Describes a path that did not end up as calculated, or returns null.</summary>
    internal string? FindMismatchAfter(Dictionary<string, HostFile> saved, Dictionary<string, HostFile> recorded)
    {
        foreach (var (path, real) in After is null ? [] : recorded)
        {
            var expected = After!.GetValueOrDefault(path) ?? saved.GetValueOrDefault(path, HostFile.Absent);
            if (expected.Matches(real))
                continue;
            return $"unlike in the preview, the command left {path} with {DescribeDifference(expected, real)}";
        }

        return null;
    }

    private static string DescribeDifference(HostFile expected, HostFile real)
    {
        if (expected.Kind != real.Kind)
            return $"the type '{real.ToVersion().Type}'";
        var withAnyContent = expected with { Digest = null };
        if (withAnyContent.Matches(real))
            return "other content";
        return $"mode {real.ModeText} and owner {real.OwnerText}";
    }

    // A preview has no digest for content that the command ignores, as touch and chmod do.
    private static bool IsAndStays(HostFile expected, HostFile before, HostFile after) =>
        expected.Matches(before) && expected.Matches(after)
        && (before.Stamp == after.Stamp || (expected.Digest, before.Digest, after.Digest) is (not null, not null, not null));

    private bool IsExpected(HostFile? expected, HostFile saved) => IsCached
        ? expected is not null && expected.Matches(saved) && (expected.Digest, expected.LinkCount) == (saved.Digest, saved.LinkCount)
        : expected?.Matches(saved) != false;
}
