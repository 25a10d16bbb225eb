using System.Security.Cryptography;
using Cavra.Actors.Runbooks.HostChanges.Probes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.ReversibleChanges;

namespace Cavra.Actors.WorkerAgent.HostChanges.Probes;

/// <summary>The complete lists of one step on one host.</summary>
internal sealed record HostMatches(ImmutableArray<MatchList> Lists, ImmutableArray<string> Warnings) : IChangePreview
{
    internal const int SampleSize = 10;

    /// <inheritdoc cref="MatchPage.Salt"/>
    internal string Salt { get; init; } = "";

    internal bool HasGap => !Warnings.IsEmpty || Lists.Any(list => list.Enforcement == MatchEnforcement.Estimate);

    internal bool HasLimits => Lists.Any(list => list.Enforcement == MatchEnforcement.Limited);

    internal static bool IsCompared(MatchEnforcement enforcement, ProbeCall call) =>
        enforcement == MatchEnforcement.Compared || (enforcement == MatchEnforcement.Limited && call.IsAlsoCompared);

    /// <summary>Returns whether every compared list is still the same.</summary>
    internal bool IsUnchangedIn(HostMatches current) => Lists.Where(list => list.Fingerprint is not null)
        .All(list => current.Lists.Any(other => other.Call == list.Call && other.Fingerprint == list.Fingerprint));

    /// <summary>Formats the value of <see cref="ProbeScript.ApprovedVariable"/>.</summary>
    internal byte[] FormatApprovedKeys()
    {
        var limited = Lists.Where(list => list.Enforcement == MatchEnforcement.Limited).ToList();
        var text = new StringBuilder().AppendJoin(' ', limited.Select(list => list.Call));
        foreach (var list in limited)
        {
            foreach (var entry in list.Entries)
                text.Append('\n').Append(list.Call).Append(' ').Append(entry.Key);
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>Returns the value that binds an approval to everything that is enforced.</summary>
    internal string ComputeDigest() =>
        Salt + Convert.ToHexStringLower(SHA256.HashData(FormatApprovedKeys())) + string.Concat(Lists.Select(list => list.Fingerprint));

    internal string FormatSample()
    {
        var lines = Warnings.Select(warning => $"Warning: {warning}").ToList();
        foreach (var list in Lists)
        {
            lines.Add(list.Summary);
            lines.AddRange(list.Notes.Select(note => $"  {note}"));
            lines.AddRange(list.Entries.Take(SampleSize).Select(entry => $"  {entry.Detail}  {entry.Name}"));
            if (list.Count > SampleSize)
                lines.Add(FormattableString.Invariant($"  and {list.Count - SampleSize:N0} more, which `cavra run matches` lists"));
        }

        return string.Join('\n', lines) + "\n";
    }
}
