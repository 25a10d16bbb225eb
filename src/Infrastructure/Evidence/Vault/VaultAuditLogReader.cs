namespace Cavra.Actors.Evidence.Vault;

/// <summary>Collects the secret reads in Vault audit log files. Files may overlap and arrive in any order. Memory use is bounded.</summary>
/// <param name="shouldInclude">Selects the reads to retain.</param>
/// <param name="onEntry">Called for every entry.</param>
internal sealed class VaultAuditLogReader(Func<VaultAuditEntry, bool> shouldInclude, Action<VaultAuditEntry> onEntry, int maxReads)
{
    private const int MaxProblemsPerFile = 5;
    private readonly Dictionary<string, VaultAuditEntry> _reads = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [];
    private bool _isFull;

    /// <summary>One entry per read: its response, or its request if the log has no response.</summary>
    internal IEnumerable<VaultAuditEntry> Reads => _reads.Values;

    /// <summary>Error messages for the lines and files that could not be read.</summary>
    internal IReadOnlyList<string> Problems => _problems;

    /// <summary>The times of the earliest and latest entries, or null if there are no entries.</summary>
    internal (DateTimeOffset First, DateTimeOffset Last)? Period { get; private set; }

    internal void ReportProblem(string problem) => _problems.Add(problem);

    internal void ReadFile(string file, IEnumerable<string?> lines)
    {
        long lineNumber = 0, unlisted = 0;
        var listable = MaxProblemsPerFile;
        foreach (var line in lines)
        {
            lineNumber++;
            var problem = ReadLine(line);
            if (problem is null) continue;
            if (listable == 0)
            {
                unlisted++;
                continue;
            }

            var jqFilter = line.AsSpan().Trim() switch { "{" => ".", "[" => "'.[]'", _ => null };
            if (jqFilter is not null)
                problem = $"the JSON is pretty-printed, but each entry must be on one line. Convert it with jq -c {jqFilter} FILE";
            // The remaining lines of pretty-printed JSON fail for the same reason, so they are only counted.
            listable = jqFilter is null ? listable - 1 : 0;
            // Do not quote the line in the error, because a device with `log_raw` logs secrets.
            ReportProblem($"{file}:{lineNumber}: {problem}.");
        }

        if (unlisted > 0) ReportProblem($"{file}: {unlisted} more lines could not be read.");
    }

    /// <summary>Adds the line's entry. Returns the reason if the line cannot be read.</summary>
    private string? ReadLine(string? line)
    {
        if (line is null) return "the line is too long";
        if (string.IsNullOrWhiteSpace(line)) return null;
        var entry = VaultAuditEntry.Parse(line, out var problem);
        if (entry is null) return problem;
        AddEntry(entry);
        return null;
    }

    private void AddEntry(VaultAuditEntry entry)
    {
        var (first, last) = Period ?? (entry.At, entry.At);
        Period = (entry.At < first ? entry.At : first, entry.At > last ? entry.At : last);
        onEntry(entry);
        if (!entry.IsSecretRead || !shouldInclude(entry)) return;
        if (_reads.TryGetValue(entry.RequestId, out var existing))
        {
            if (entry.IsResponse && (!existing.IsResponse || existing.HasFailed)) _reads[entry.RequestId] = entry;
        }
        else if (_reads.Count < maxReads)
        {
            _reads[entry.RequestId] = entry;
        }
        else if (!_isFull)
        {
            _isFull = true;
            ReportProblem($"the logs have more than {maxReads} reads, and the rest were skipped. Filter with --path, or use an archive that covers a shorter period.");
        }
    }
}
