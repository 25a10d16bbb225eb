using System.Security.Cryptography;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>The complete lists of one step on one host.</summary>
internal sealed record HostMatches(ImmutableArray<MatchList> Lists, ImmutableArray<string> Warnings) : IChangePreview
{
    internal const int SampleSize = 10;

    /// <inheritdoc cref="MatchPage.Salt"/>
    internal string Salt { get; init; } = "";

    public string? LateText { get; init; }

    internal bool HasGap => !Warnings.IsEmpty || Lists.Any(list => list.Enforcement == MatchEnforcement.Estimate);

    /// <summary>The positions of the calls that have passed their check, and signal every match except the step's own shell.</summary>
    internal ImmutableArray<int> CheckedSignals { get; init; } = [];

    internal bool HasLimits => !CheckedSignals.IsEmpty || Lists.Any(list => list.Enforcement == MatchEnforcement.Limited);

    internal static bool IsCompared(MatchEnforcement enforcement, ProbeCall call) =>
        enforcement == MatchEnforcement.Compared || (enforcement == MatchEnforcement.Limited && call.IsAlsoCompared);

    /// <summary>Returns whether the call runs as typed, provided that it matches nothing beyond the list.</summary>
    internal static bool IsUpperBound(MatchList list) => list is { Enforcement: MatchEnforcement.Compared, Fingerprint: null };

    /// <summary>Formats the value of <see cref="ProbeScript.ApprovedVariable"/>.</summary>
    internal byte[] FormatApprovedKeys()
    {
        var limited = Lists.Where(list => list.Enforcement == MatchEnforcement.Limited).ToList();
        var text = new StringBuilder().AppendJoin(' ', limited.Select(list => list.Call).Concat(CheckedSignals));
        foreach (var call in CheckedSignals)
            text.Append('\n').Append(call).Append(" checked");
        foreach (var list in limited)
        {
            foreach (var entry in list.Entries)
                text.Append('\n').Append(list.Call).Append(' ').Append(entry.Key);
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>Returns the value that binds an approval to everything that is enforced.</summary>
    internal string ComputeDigest() => Salt
        + Convert.ToHexStringLower(SHA256.HashData(FormatApprovedKeys()))
        + string.Concat(Lists.Select(list => list.Fingerprint ?? HashCheckedKeys(list)));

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

    /// <summary>Binds the approval to the keys that are checked before the command runs.</summary>
    private static string HashCheckedKeys(MatchList list)
    {
        var keys = list.Entries.Where(entry => IsUpperBound(list) || MatchKeys.IsWhole(entry)).Select(entry => entry.Key).ToList();
        if (keys.Count == 0 && !IsUpperBound(list))
            return "";
        var text = FormattableString.Invariant($"{list.Call} {list.Enforcement}\n{string.Join('\n', keys)}");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
