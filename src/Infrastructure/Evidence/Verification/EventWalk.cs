using System.Security.Cryptography;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Verifies the lines of <c>events.ndjson</c> against the hash chain. Reports the first break and uses the remaining event IDs to classify
/// it as an edit, deletion, insertion, reordering or truncation.
/// </summary>
internal sealed class EventWalk(TenantId tenant, SessionId session, RunReading? reading)
{
    /// <summary>The maximum length of a line, in characters.</summary>
    public const int LineLimit = 8 << 20;

    private readonly List<long> _ids = [];
    private readonly Dictionary<(int Step, string Stream), IncrementalHash> _outputs = [];
    private ImmutableArray<byte> _previous = EventChain.Genesis(tenant, session);
    private Finding? _firstBreak;

    /// <summary>The hash of each event, up to the first break in the chain.</summary>
    public List<ImmutableArray<byte>> Hashes { get; } = [];

    /// <summary>The events retained for the observer.</summary>
    public List<StoredEvent> Kept { get; } = [];

    /// <summary>Whether the observer wants this session.</summary>
    public bool IsKept { get; private set; } = reading is not null;

    /// <summary>Whether the chain is unbroken through the last line processed.</summary>
    public bool Holds => _firstBreak is null;

    /// <summary>Verifies the next line against the chain.</summary>
    public void Take(string line)
    {
        var number = _ids.Count + 1;
        if (line.Length > LineLimit || EventLine.Read(line) is not { } stored)
        {
            _ids.Add(-number);
            Break(number, "is not a valid event");
            return;
        }

        _ids.Add(stored.EventId);
        if (_firstBreak is not null) return;
        if (stored.SessionId != session) Break(number, $"is an event from run {stored.SessionId}");
        else if (stored.EventId != number) Break(number, $"has event {stored.EventId} where event {number} is expected");
        else Follow(stored, number);
    }

    /// <summary>Compares the chain with the signed head. Returns the first problem, or null if the chain is intact.</summary>
    public Finding? End(long headId, string headHash)
    {
        if (_firstBreak is not null) return Explain(_firstBreak);
        if (_ids.Count < headId)
            return new($"{MemberNames.Events}, after event {_ids.Count}", $"truncated: events {_ids.Count + 1} to {headId} are missing");
        if (_ids.Count > headId)
            return new(
                $"{MemberNames.Events}, event {headId + 1}",
                $"inserted: {_ids.Count - headId} events follow event {headId}, the last event in the signed chain"
            );
        return Convert.ToHexStringLower(_previous.AsSpan()) == headHash
            ? null
            : new(
                $"{MemberNames.Events}, event {headId}",
                "the hash chain is consistent, but its final hash differs from the signed hash, so the chain was regenerated"
            );
    }

    /// <summary>Returns the hex SHA-256 of the output that the events record for a step's stream.</summary>
    public string OutputHash(int step, string stream)
    {
        if (_outputs.TryGetValue((step, stream), out var hash)) return Convert.ToHexStringLower(hash.GetCurrentHash());
        return Convert.ToHexStringLower(SHA256.HashData([]));
    }

    /// <summary>The steps and streams for which the events record output.</summary>
    public IEnumerable<(int Step, string Stream)> Outputs => _outputs.Keys;

    private void Follow(StoredEvent stored, int number)
    {
        _previous = EventChain.Next(_previous, stored);
        if (!_previous.AsSpan().SequenceEqual(stored.Hash.AsSpan()))
        {
            Break(number, $"event {number} does not match its hash");
            return;
        }

        Hashes.Add(_previous);
        Keep(stored);
        if (stored.EventType != EventTypes.StepOutput || stored.StepNumber is not { } step) return;
        using var payload = JsonDocument.Parse(stored.Payload);
        var stream = payload.RootElement.GetProperty("chunk_type").GetString();
        if (stream is not ("stdout" or "stderr"))
            return;
        if (!_outputs.TryGetValue((step, stream), out var hash))
            _outputs[(step, stream)] = hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(System.Text.Encoding.UTF8.GetBytes(payload.RootElement.GetProperty("data").GetString()!));
    }

    private void Keep(StoredEvent stored)
    {
        if (!IsKept) return;
        if (reading!.OnlyOf is { } runbook && stored.EventType == EventTypes.SessionCreated)
        {
            using var payload = JsonDocument.Parse(stored.Payload);
            IsKept = payload.RootElement.TryGetProperty("runbook_id", out var id) && id.ValueEquals(runbook);
        }

        if (IsKept && (reading.OnlyOf is not null || stored.EventType != EventTypes.StepOutput)) Kept.Add(stored);
    }

    private void Break(int line, string what) => _firstBreak ??= new($"{MemberNames.Events}, line {line}", what);

    private Finding Explain(Finding found)
    {
        var distinct = _ids.Distinct().Count();
        var highest = _ids.Max();
        if (_ids.Any(id => id <= 0) || distinct < _ids.Count) return found with { What = "inserted or repeated: the line " + found.What };
        if (highest > _ids.Count)
        {
            var missing = Enumerable.Range(1, (int)Math.Min(highest, int.MaxValue)).Select(n => (long)n).Except(_ids).First();
            return found with { What = $"deleted: event {missing} is missing (the line {found.What})" };
        }

        return _ids.Zip(_ids.Skip(1)).All(pair => pair.First < pair.Second)
            ? found with { What = $"edited: {found.What}" }
            : found with { What = $"reordered: the line {found.What}" };
    }
}
