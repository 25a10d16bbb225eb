namespace Cavra.Actors.Evidence.Vault;

/// <summary>The secret reads in Vault audit log files. Files may overlap and come in any order. Memory use is bounded.</summary>
/// <param name="includes">Selects the reads to keep.</param>
/// <param name="onEntry">Is called for every entry.</param>
internal sealed class VaultAuditLog(Func<VaultAuditEntry, bool> includes, Action<VaultAuditEntry> onEntry, int maxReads)
{
    private const int MaxProblemsPerFile = 5;
    private readonly Dictionary<string, VaultAuditEntry> _reads = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [];
    private bool _isFull;

    /// <summary>One entry per read: its response, or its request if the log has no response.</summary>
    internal IEnumerable<VaultAuditEntry> Reads => _reads.Values;

    /// <summary>What could not be read.</summary>
    internal IReadOnlyList<string> Problems => _problems;

    /// <summary>The times of the first and the last entry, or null without entries.</summary>
    internal (DateTimeOffset First, DateTimeOffset Last)? Period { get; private set; }

    internal void Report(string problem) => _problems.Add(problem);

    internal void Read(string file, IEnumerable<string?> lines)
    {
        long number = 0, unreadable = 0;
        foreach (var line in lines)
        {
            number++;
            if (line is not null && string.IsNullOrWhiteSpace(line)) continue;
            if (line is not null && VaultAuditEntry.Parse(line) is { } entry) Add(entry);
            // The line is not quoted: a device with log_raw writes secrets.
            else if (++unreadable <= MaxProblemsPerFile)
                Report($"{file}:{number}: {(line is null ? "the line is too long" : "not a complete JSON entry of a Vault audit device")}.");
        }

        if (unreadable > MaxProblemsPerFile) Report($"{file}: {unreadable - MaxProblemsPerFile} more lines could not be read.");
    }

    private void Add(VaultAuditEntry entry)
    {
        var (first, last) = Period ?? (entry.At, entry.At);
        Period = (entry.At < first ? entry.At : first, entry.At > last ? entry.At : last);
        onEntry(entry);
        if (!entry.IsRead || !includes(entry)) return;
        if (_reads.TryGetValue(entry.RequestId, out var known))
        {
            if (entry.IsResponse && (!known.IsResponse || known.HasFailed)) _reads[entry.RequestId] = entry;
        }
        else if (_reads.Count < maxReads)
        {
            _reads[entry.RequestId] = entry;
        }
        else if (!_isFull)
        {
            _isFull = true;
            Report($"the logs have more than {maxReads} reads, and the rest were skipped. Filter with --path, or use an archive that covers a shorter period.");
        }
    }
}
