using System.Security.Cryptography;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>Turns a probe's output into the lists that approvers see.</summary>
internal sealed class MatchListBuilder(PlannedProbe probe, ProbedCommand command, Redactor redactor)
{
    private const int MaxNotes = 20;
    private const int MaskBatchSize = 500;
    private const string WholeText = "estimate: includes what is added to the named directories before it runs";
    private const string OpenText = "estimate: includes the files that arrive before it runs";
    private static readonly string[] SizeUnits = ["bytes", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

    /// <summary>Tells whether a call must not spare anything, so that it runs as typed.</summary>
    internal required Func<ProbeCall, bool> HasDependents { get; init; }

    /// <summary>Tells why the plan does not hold a call to its list.</summary>
    internal required Func<ProbeCall, string> ExplainEstimate { get; init; }

    /// <summary>Whether the step is held to none of its lists.</summary>
    internal bool IsEstimate { get; init; }

    /// <summary>The earlier lines of the queue. A call that otherwise asks again does not do so for what they change.</summary>
    internal List<PlannedStep> EarlierLines { get; init; } = [];

    internal HostMatches Build(List<ProbeOutput> outputs)
    {
        var lists = new List<MatchList>();
        var warnings = new List<string>();
        foreach (var (index, output) in outputs.Index())
        {
            var call = command.Calls[index];
            var problem = output.GetMessages("unavailable").FirstOrDefault();
            var awaitsLine = call.IsAlsoCompared && EarlierLines.Exists(call.DependsOnStep);
            output.IsNotKnownYet |= awaitsLine || call.IsDisturbed || probe.EstimatedCalls.Contains(index);
            if (problem is null && output.IsComplete)
                lists.Add(BuildList(index, call, output));
            else
                warnings.Add(redactor.MaskText($"no list of the {call.Unit} to {call.Action}: {problem ?? DescribeFailure()}"));
        }

        if (command.Calls.IsEmpty)
            warnings.Add("Cavra cannot preview this command, so it runs as typed");
        else if (command.HasOtherChanges)
            warnings.Add("other parts of the command are not previewed");
        return new([.. lists], [.. warnings]);
    }

    private string DescribeFailure() =>
        "a directory or program is missing" + (command.SwitchesUser ? ", or the login user may not start a shell as the other user" : "");

    private MatchList BuildList(int index, ProbeCall call, ProbeOutput output)
    {
        var doubts = ListDoubts(call, output);
        var planned = doubts.Count > 0 || IsEstimate ? MatchEnforcement.Estimate : call.Enforcement;
        var isOpen = IsOpen(call, planned, output);
        var enforcement = isOpen ? MatchEnforcement.Estimate : ChooseEnforcement(call, planned, output);
        var description = isOpen ? OpenText : Describe(enforcement);
        if (output.IsNotKnownYet)
            description = "estimate: the final list is not known yet";
        if (planned != MatchEnforcement.Estimate && output.Entries.Exists(MatchKeys.IsWholeDirectory))
        {
            enforcement = call.HasOnlyTrees ? MatchEnforcement.Estimate : enforcement;
            description = call.HasOnlyTrees ? WholeText : $"{WholeText}; for wildcards: {description}";
        }

        var count = output.Entries.Count + output.OmittedCount;
        var bytes = long.CreateSaturating(output.Entries.Sum(entry => (double)entry.Bytes) + output.OmittedBytes);
        var newValue = call.NewValue is null ? "" : $" to {redactor.MaskText(call.NewValue)}";
        var summary = $"{call.Action} {FormatCount(count, call.Unit)}{newValue}{FormatSize(bytes)} ({description})";
        if (output.IsNotKnownYet && count == 0)
            summary = $"{call.Unit} to {call.Action}: not known yet";
        var notes = doubts.Concat(output.GetMessages("state")).Concat(output.GetMessages("note")).Take(MaxNotes).Select(redactor.MaskText);
        if (output.OmittedCount > 0)
            notes = notes.Prepend(DescribeOmission(output)).Distinct(StringComparer.Ordinal);
        if (enforcement == MatchEnforcement.Limited && call.LimitNote is { } limitNote)
            notes = notes.Append(limitNote);
        // The largest entries make the most useful sample.
        var entries = output.Entries.OrderByDescending(entry => entry.Bytes).Chunk(MaskBatchSize).SelectMany(MaskNames);
        return new(index, summary, enforcement, count, bytes, [.. notes], [.. entries])
        {
            Fingerprint = HostMatches.IsCompared(planned, call) ? ComputeFingerprint(output, coversEntries: !isOpen) : null,
        };
    }

    /// <summary>Returns whether the call also takes the files that arrive later, because a part of them would be a wrong result.</summary>
    private bool IsOpen(ProbeCall call, MatchEnforcement planned, ProbeOutput output) => planned switch
    {
        MatchEnforcement.Limited => call.TakesNewFiles && HasDependents(call),
        MatchEnforcement.Compared => call.CopiesTrees && !output.Entries.Exists(MatchKeys.IsWholeDirectory),
        _ => false,
    };

    /// <summary>A call that cannot spare a match is checked first.</summary>
    private MatchEnforcement ChooseEnforcement(ProbeCall call, MatchEnforcement planned, ProbeOutput output)
    {
        var isCheckedFirst = planned == MatchEnforcement.Limited && (call.HasOnlyTrees || output.HasSentFiles || HasDependents(call));
        return isCheckedFirst ? MatchEnforcement.Compared : planned;
    }

    /// <summary>Lists the reasons why a call cannot be held to its list.</summary>
    private List<string> ListDoubts(ProbeCall call, ProbeOutput output)
    {
        var doubts = output.GetMessages("estimate").ToList();
        if (output.OmittedCount > 0 && !output.Entries.Exists(MatchKeys.IsInside))
            doubts.Add(DescribeOmission(output));
        var isEstimate = output.IsNotKnownYet || IsEstimate || call.Enforcement == MatchEnforcement.Estimate;
        if (isEstimate && doubts.Count == 0)
            doubts.Add(ExplainEstimate(call));
        return doubts;
    }

    private static string DescribeOmission(ProbeOutput output) => FormattableString.Invariant($"only the first {output.Entries.Count:N0} are listed");

    /// <summary>Masking each name on its own is slow, and a mask for a whole batch could swallow the following names.</summary>
    private IEnumerable<MatchEntry> MaskNames(MatchEntry[] batch)
    {
        var text = string.Join('\n', batch.Select(entry => entry.Name));
        return redactor.MaskText(text) == text ? batch : batch.Select(entry => entry with { Name = redactor.MaskText(entry.Name) });
    }

    private static string ComputeFingerprint(ProbeOutput output, bool coversEntries)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var lines = output.Entries.Where(entry => coversEntries && !MatchKeys.IsInside(entry)).Select(entry => $"{entry.Key}\t{entry.Name}")
            .Concat(output.GetMessages("state"));
        foreach (var line in lines.Order(StringComparer.Ordinal))
            hash.AppendData(Encoding.UTF8.GetBytes(line + "\n"));
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private static string Describe(MatchEnforcement enforcement) => enforcement switch
    {
        MatchEnforcement.Limited => "only these",
        MatchEnforcement.Compared => "asks again if the list changes",
        _ => "estimate: the command may affect others",
    };

    private static string FormatCount(long count, string unit) => (count, unit) switch
    {
        (1, "entries") => "1 entry",
        (1, "processes") => "1 process",
        (1, _) => "1 " + unit[..^1],
        _ => FormattableString.Invariant($"{count:N0} {unit}"),
    };

    private static string FormatSize(long bytes)
    {
        if (bytes == 1)
            return ", 1 byte";
        var power = (int)long.Log2(bytes) / 10;
        return bytes == 0 ? "" : FormattableString.Invariant($", {bytes / Math.Pow(1024, power):0.#} {SizeUnits[power]}");
    }
}
