using System.Security.Cryptography;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Walks the lines of <c>events.ndjson</c> along the hash chain. Says where it breaks first and, from the numbers of the rest, what was done: an
/// edit, a deletion, an insertion, another order or a cut tail.
/// </summary>
internal sealed class EventWalk(TenantId tenant, SessionId session, RunReading? reading)
{
    /// <summary>Longest line, in characters.</summary>
    public const int LineLimit = 8 << 20;

    private readonly List<long> _ids = [];
    private readonly Dictionary<(int Step, string Stream), IncrementalHash> _outputs = [];
    private ImmutableArray<byte> _previous = EventChain.Genesis(tenant, session);
    private Finding? _firstBreak;

    /// <summary>Hashes of the chain by event, as far as it holds.</summary>
    public List<ImmutableArray<byte>> Hashes { get; } = [];

    /// <summary>The events that are asked for.</summary>
    public List<StoredEvent> Kept { get; } = [];

    /// <summary>Whether the run is asked for.</summary>
    public bool IsKept { get; private set; } = reading is not null;

    /// <summary>The chain holds from the first line to the last that was taken.</summary>
    public bool Holds => _firstBreak is null;

    /// <summary>Takes the next line.</summary>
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

    /// <summary>What is wrong, measured against the signed head; null when nothing is.</summary>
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

    /// <summary>SHA-256 (hex) and length of what the events say that a step wrote to a stream.</summary>
    public string OutputHash(int step, string stream)
    {
        if (_outputs.TryGetValue((step, stream), out var hash)) return Convert.ToHexStringLower(hash.GetCurrentHash());
        return Convert.ToHexStringLower(SHA256.HashData([]));
    }

    /// <summary>Steps and streams to which the events say that something was written.</summary>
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
