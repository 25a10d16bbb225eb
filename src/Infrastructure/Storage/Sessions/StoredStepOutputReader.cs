using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>The columns of an output event, without its payload.</summary>
internal readonly record struct OutputChunkInfo(long EventId, int Step, string Type, int Bytes);

/// <summary>
/// Reads step output from output events. Each chunk's type and length are stored in columns, so only the required payloads are fetched.
/// </summary>
internal sealed class StoredStepOutputReader(DatabaseExecutor database)
{
    private const int TailBytes = 8 << 10;
    private const int ShortTailBytes = 1 << 10;
    private const int MaxSliceBytes = 4 << 20;
    private const int MaxStatusChunks = 16;
    private const string Stdout = "stdout";
    private const string Stderr = "stderr";
    private const string Status = "status";

    private const string SelectChunksSql = $"""
        SELECT event_id, step_number, chunk_type, output_bytes FROM execution_events
        WHERE session_id = $1 AND tenant_id = $2 AND event_type = '{EventTypes.StepOutput}' AND chunk_type IS NOT NULL AND ($3::integer[] IS NULL OR step_number = ANY ($3)) AND event_id <= $4
            AND ($5::text IS NULL OR payload ->> 'host' = $5)
        ORDER BY event_id
        """;

    // Events are not indexed by step. If the first attempts of all requested steps are among the last 500 events, as they usually are,
    // skip the earlier events.
    private const string SelectRecentChunksSql = $"""
        SELECT event_id, step_number, chunk_type, output_bytes FROM execution_events
        WHERE session_id = $1 AND tenant_id = $2 AND chunk_type IS NOT NULL AND step_number = ANY ($3) AND event_id <= $4
            AND event_type = '{EventTypes.StepOutput}' AND event_id > (
                SELECT min(coalesce((
                    SELECT min(event_id) FROM execution_events
                    WHERE session_id = $1 AND event_id BETWEEN $4 - 500 AND $4 AND step_number = step
                        AND event_type = '{EventTypes.StepStarted}' AND payload ->> 'attempt' = '1'), 0))
                FROM unnest($3::integer[]) AS step)
        ORDER BY event_id
        """;

    private const string SelectPayloadsSql =
        "SELECT event_id, payload FROM execution_events WHERE session_id = $1 AND tenant_id = $2 AND event_id = ANY ($3) ORDER BY event_id";

    /// <summary>Reads the tails of all steps or, if <paramref name="onlySteps"/> is set, short tails of those steps.</summary>
    internal async Task<ImmutableSortedDictionary<int, StepOutputView>> ReadOutputTailsAsync(
        TenantId tenant, SessionId session, int[]? onlySteps, long upTo, CancellationToken cancellationToken)
    {
        var maxBytes = onlySteps is null ? TailBytes : ShortTailBytes;
        var chunks = onlySteps is null
            ? await ListChunksAsync(tenant, session, null, null, upTo, cancellationToken)
            : await QueryChunksAsync(
                tenant, DatabaseExecutor.CreateCommand(SelectRecentChunksSql, session.Value, tenant.Value, onlySteps, upTo), cancellationToken);
        var steps = chunks.GroupBy(c => c.Step).ToList();
        if (steps.Count == 0)
            return ImmutableSortedDictionary<int, StepOutputView>.Empty;
        var needed = steps.SelectMany(s =>
            SelectTailChunks(s, Stdout, maxBytes).Concat(SelectTailChunks(s, Stderr, maxBytes)).Concat(SelectLastStatusChunks(s))
        );
        return BuildOutputTails(steps, await LoadPayloadsAsync(tenant, session, needed, cancellationToken), maxBytes);
    }

    /// <summary>Builds the output tails from chunks that are already in memory.</summary>
    internal static ImmutableSortedDictionary<int, StepOutputView> BuildOutputTails(IReadOnlyList<(OutputChunkInfo Chunk, string Payload)> output) =>
        BuildOutputTails(output.Select(o => o.Chunk).GroupBy(c => c.Step), output.ToDictionary(o => o.Chunk.EventId, o => o.Payload), TailBytes);

    /// <summary>Decodes one stream of a step from chunks that are already in memory.</summary>
    internal static IEnumerable<ReadOnlyMemory<byte>> DecodeOutput(
        IEnumerable<(OutputChunkInfo Chunk, string Payload)> output, int step, string stream)
    {
        foreach (var (chunk, payload) in output.Where(o => o.Chunk.Step == step && o.Chunk.Type == stream)) yield return DecodeChunk(chunk, payload);
    }

    internal async Task<OutputSlice> ReadOutputSliceAsync(
        TenantId tenant,
        SessionId session,
        int step,
        string stream,
        long offset,
        int limit,
        CancellationToken cancellationToken,
        long upTo = long.MaxValue,
        string? host = null
    )
    {
        var chunks = (await ListChunksAsync(tenant, session, [step], host, upTo, cancellationToken))
            .Where(c => stream == "all" ? c.Type != Status : c.Type == stream).ToList();
        var total = chunks.Sum(c => (long)c.Bytes);
        var end = Math.Min(total, offset + Math.Clamp(limit, 0, MaxSliceBytes));
        if (offset < 0 || offset >= end) return new([], Math.Max(0, offset), total);

        var overlapping = new List<(OutputChunkInfo Chunk, long Start)>();
        var start = 0L;
        foreach (var chunk in chunks)
        {
            if (start < end && start + chunk.Bytes > offset) overlapping.Add((chunk, start));
            start += chunk.Bytes;
        }
        var payloads = await LoadPayloadsAsync(tenant, session, overlapping.Select(o => o.Chunk), cancellationToken);
        var bytes = new byte[end - offset];
        foreach (var (chunk, chunkStart) in overlapping)
        {
            var from = (int)Math.Max(0, offset - chunkStart);
            var to = (int)Math.Min(chunk.Bytes, end - chunkStart);
            DecodeChunk(chunk, payloads[chunk.EventId]).AsSpan(from, to - from).CopyTo(bytes.AsSpan((int)(chunkStart + from - offset)));
        }
        return new(bytes, offset, total);
    }

    private Task<List<OutputChunkInfo>> ListChunksAsync(
        TenantId tenant, SessionId session, int[]? steps, string? host, long upTo, CancellationToken cancellationToken)
        => QueryChunksAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                SelectChunksSql, session.Value, tenant.Value, new NpgsqlParameter<int[]?> { TypedValue = steps }, upTo, host),
            cancellationToken);

    private Task<List<OutputChunkInfo>> QueryChunksAsync(TenantId tenant, NpgsqlBatchCommand command, CancellationToken cancellationToken)
        => database.QueryAsTenantAsync(
            tenant,
            command,
            async (reader, token) =>
            {
                var chunks = new List<OutputChunkInfo>();
                while (await reader.ReadAsync(token))
                    chunks.Add(new(reader.GetInt64(0), reader.GetInt32OrNull(1) ?? 0, string.Intern(reader.GetString(2)), reader.GetInt32(3)));
                return chunks;
            },
            cancellationToken);

    private async Task<Dictionary<long, string>> LoadPayloadsAsync(
        TenantId tenant, SessionId session, IEnumerable<OutputChunkInfo> chunks, CancellationToken cancellationToken)
    {
        var ids = chunks.Select(c => c.EventId).Distinct().ToArray();
        if (ids.Length == 0) return [];
        return await database.QueryAsTenantAsync(tenant, DatabaseExecutor.CreateCommand(SelectPayloadsSql, session.Value, tenant.Value, ids),
            async (reader, token) =>
        {
            var payloads = new Dictionary<long, string>(ids.Length);
            while (await reader.ReadAsync(token)) payloads.Add(reader.GetInt64(0), reader.GetString(1));
            return payloads;
        }, cancellationToken);
    }

    // The text has the recorded length unless the event was modified. Keep that length, so that a modified run can still be exported and
    // reported as broken.
    private static byte[] DecodeChunk(OutputChunkInfo chunk, string payload)
    {
        var text = OutputChunkParser.ReadUtf8Text(payload);
        Array.Resize(ref text, chunk.Bytes);
        return text;
    }

    private static ImmutableSortedDictionary<int, StepOutputView> BuildOutputTails(
        IEnumerable<IGrouping<int, OutputChunkInfo>> steps, Dictionary<long, string> payloads, int maxBytes) =>
        steps.ToImmutableSortedDictionary(s => s.Key, s => new StepOutputView(
            DecodeTail(SelectTailChunks(s, Stdout, maxBytes), payloads, maxBytes),
            DecodeTail(SelectTailChunks(s, Stderr, maxBytes), payloads, maxBytes),
            s.Where(c => c.Type != Status).Sum(c => (long)c.Bytes),
            SelectLastStatusChunks(s).Any(c => payloads.TryGetValue(c.EventId, out var payload) && IsTruncationNotice(payload))));

    private static IEnumerable<OutputChunkInfo> SelectLastStatusChunks(IEnumerable<OutputChunkInfo> chunks) =>
        chunks.Where(c => c.Type == Status).TakeLast(MaxStatusChunks);

    private static List<OutputChunkInfo> SelectTailChunks(IEnumerable<OutputChunkInfo> chunks, string type, int maxBytes)
    {
        var bytes = 0L;
        return chunks.Where(c => c.Type == type).Reverse().TakeWhile(c => (bytes += c.Bytes) - c.Bytes < maxBytes).Reverse().ToList();
    }

    private static string DecodeTail(List<OutputChunkInfo> chunks, Dictionary<long, string> payloads, int maxBytes)
    {
        var bytes = chunks.SelectMany(c => OutputChunkParser.ReadUtf8Text(payloads[c.EventId])).ToArray();
        var start = Math.Max(0, bytes.Length - maxBytes);
        // Do not start in the middle of a UTF-8 sequence.
        while (start > 0 && start < bytes.Length && (bytes[start] & 0xC0) == 0x80) start++;
        return Encoding.UTF8.GetString(bytes.AsSpan(start));
    }

    // The worker emits a status chunk with this text when it starts dropping output.
    private static bool IsTruncationNotice(string payload) => PhraseFallback.IsOutputLimitNotice(payload);
}
