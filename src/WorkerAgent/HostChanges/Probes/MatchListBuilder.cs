using System.Security.Cryptography;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.HostChanges.Probes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.HostChanges.Probes;

/// <summary>Turns a probe's output into the lists that approvers see.</summary>
internal sealed class MatchListBuilder(PlannedProbe probe, ProbedCommand command, Redactor redactor)
{
    private const int MaxNotes = 20;
    private const int MaskBatchSize = 500;
    private static readonly string[] SizeUnits = ["bytes", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

    internal HostMatches Build(List<ProbeOutput> outputs)
    {
        var lists = new List<MatchList>();
        var warnings = new List<string>();
        foreach (var (index, output) in outputs.Index())
        {
            var call = command.Calls[index];
            var problem = output.GetMessages("unavailable").FirstOrDefault();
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
        var doubts = output.GetMessages("estimate").ToList();
        if (output.OmittedCount > 0)
            doubts.Add(FormattableString.Invariant($"only the first {output.Entries.Count:N0} are listed"));
        if (probe.EstimatedCalls.Contains(index))
            doubts.Add("the run itself can change the list");
        var enforcement = doubts.Count > 0 ? MatchEnforcement.Estimate : call.Enforcement;
        var count = output.Entries.Count + output.OmittedCount;
        var bytes = long.CreateSaturating(output.Entries.Sum(entry => (double)entry.Bytes) + output.OmittedBytes);
        var summary = $"{call.Action} {FormatCount(count, call.Unit)}{FormatSize(bytes)} ({Describe(enforcement)})";
        var notes = doubts.Concat(output.GetMessages("state")).Concat(output.GetMessages("note")).Take(MaxNotes).Select(redactor.MaskText);
        if (enforcement == MatchEnforcement.Limited && call.LimitNote is { } limitNote)
            notes = notes.Append(limitNote);
        // The largest entries make the most useful sample.
        var entries = output.Entries.OrderByDescending(entry => entry.Bytes).Chunk(MaskBatchSize).SelectMany(MaskNames);
        return new(index, summary, enforcement, count, bytes, [.. notes], [.. entries])
        {
            Fingerprint = HostMatches.IsCompared(enforcement, call) ? ComputeFingerprint(output) : null,
        };
    }

    /// <summary>Masking each name on its own is slow, and a mask for a whole batch could swallow the following names.</summary>
    private IEnumerable<MatchEntry> MaskNames(MatchEntry[] batch)
    {
        var text = string.Join('\n', batch.Select(entry => entry.Name));
        return redactor.MaskText(text) == text ? batch : batch.Select(entry => entry with { Name = redactor.MaskText(entry.Name) });
    }

    private static string ComputeFingerprint(ProbeOutput output)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var lines = output.Entries.Select(entry => $"{entry.Key}\t{entry.Name}").Concat(output.GetMessages("state"));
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
        var power = (int)long.Log2(bytes) / 10;
        return bytes == 0 ? "" : FormattableString.Invariant($", {bytes / Math.Pow(1024, power):0.#} {SizeUnits[power]}");
    }
}
