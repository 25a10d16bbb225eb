using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>
/// Reads the results and output of the steps that precede an approval. For the approval of a retry, also reads the output of the failed
/// attempt.
/// </summary>
internal sealed class ApprovalFindingsReader(DatabaseExecutor database)
{
    private const int MaxChunks = 256;

    // Reads more than the display limit, because hosts with identical preview output are shown only once.
    private const int MaxPreviewReadBytes = 16 * ApprovalFindings.MaxPreviewLength;

    private const string IsFinishedSql = "s.state IN ('succeeded', 'failed') AND s.completed_at IS NOT NULL";

    private const string IsOutputEventSql = $"event_type = '{EventTypes.StepOutput}' AND chunk_type IN ('stdout', 'stderr')";

    // A step that had succeeded is repeated on every host, which replaces its output. A retry after a failure skips some hosts.
    private const string ReplacedUntilSql = $"""
        SELECT COALESCE(max(e.event_id), 0) FROM execution_steps s JOIN execution_events e USING (tenant_id, session_id, step_number)
        WHERE s.session_id = gate.session_id AND s.tenant_id = $1 AND s.step_number = step.step_number AND s.attempt > 1
            AND CASE WHEN e.event_type = '{EventTypes.StepCompleted}' THEN (e.payload ->> 'attempt')::integer < s.attempt END
        """;

    // Loads payloads only for the last output chunks: enough to fill the excerpt, including the chunk in which it starts. For a long
    // preview, loads the first chunks instead, because they contain its totals and deletions. After a retry, those would be out of date.
    private static readonly string SelectFindingsSql = $"""
        SELECT gate.at, step.step_number, step.name, step.state, step.exit_code, step.ended_at, chunk.bytes, printed.payloads, step.is_preview,
            COALESCE(chunk.is_start, false)
        FROM unnest($2::bigint[], $3::integer[], $4::boolean[], $5::text[])
            WITH ORDINALITY AS gate(session_id, step_number, has_preview, own_previews, at)
        CROSS JOIN LATERAL (
            SELECT f.*, count(*) FILTER (WHERE f.is_preview) OVER () AS previews FROM (
                (SELECT s.step_number, s.name, s.state, s.exit_code, s.completed_at AS ended_at, true AS is_preview, s.attempt <= 1 AS prefers_start
                FROM execution_steps s
                WHERE gate.has_preview AND s.session_id = gate.session_id AND s.tenant_id = $1 AND s.step_number < gate.step_number AND {IsFinishedSql}
                    AND (s.step_number = ANY (string_to_array(gate.own_previews, ',')::integer[])
                        OR s.step_number > (SELECT COALESCE(max(b.step_number), 0) FROM execution_steps b
                        WHERE b.session_id = gate.session_id AND b.tenant_id = $1 AND b.step_number < gate.step_number
                        AND NOT b.{PhraseFallback.IsPreviewStepSql}))
                ORDER BY s.step_number DESC LIMIT {ApprovalFindings.MaxPreviews + 1})
                UNION ALL
                (SELECT o.*, false, false FROM (
                    (SELECT s.step_number, s.name, s.state, s.exit_code, s.completed_at AS ended_at FROM execution_steps s
                    WHERE s.session_id = gate.session_id AND s.tenant_id = $1 AND s.step_number < gate.step_number AND {IsFinishedSql}
                        AND NOT (gate.has_preview AND s.{PhraseFallback.IsPreviewStepSql})
                    ORDER BY s.step_number DESC LIMIT {ApprovalFindings.MaxSteps})
                    UNION ALL
                    (SELECT s.step_number, s.name, 'failed', (f.payload ->> 'exit_code')::integer, f.created_at FROM execution_steps s
                    JOIN execution_events f ON f.session_id = s.session_id AND f.step_number = s.step_number
                    WHERE s.session_id = gate.session_id AND s.tenant_id = $1 AND s.step_number = gate.step_number AND s.attempt > 1
                        AND f.tenant_id = $1 AND f.event_type = '{EventTypes.StepFailed}'
                    ORDER BY f.event_id DESC LIMIT 1)
                    ORDER BY step_number DESC LIMIT {ApprovalFindings.MaxSteps}
                ) o)
            ) f
        ) step
        CROSS JOIN LATERAL (
            SELECT sum(c.output_bytes) + (count(*) = {MaxChunks})::integer AS bytes, bool_or(c.is_start) AS is_start,
                array_agg(c.event_id) FILTER (
                    WHERE CASE WHEN c.is_start THEN c.before ELSE c.after END
                        < CASE WHEN step.is_preview THEN {MaxPreviewReadBytes} / step.previews ELSE {2 * ApprovalFindings.MaxStepOutputLength} END) AS ids
            FROM (
                SELECT l.event_id, l.output_bytes, sum(l.output_bytes) OVER (ORDER BY l.event_id DESC) - l.output_bytes AS after,
                    sum(l.output_bytes) OVER (ORDER BY l.event_id) - l.output_bytes AS before,
                    step.prefers_start AND count(*) OVER () < {MaxChunks} AS is_start
                FROM (
                    SELECT event_id, output_bytes FROM execution_events
                    WHERE session_id = gate.session_id AND tenant_id = $1 AND step_number = step.step_number AND {IsOutputEventSql}
                        AND event_id > ({ReplacedUntilSql})
                    ORDER BY event_id DESC LIMIT {MaxChunks}
                ) l
            ) c
        ) chunk
        CROSS JOIN LATERAL (
            SELECT array_agg(payload::text ORDER BY event_id) AS payloads FROM execution_events
            WHERE session_id = gate.session_id AND tenant_id = $1 AND event_id = ANY (chunk.ids)
        ) printed
        ORDER BY gate.at, step.step_number DESC
        """;

    /// <summary>Returns the approvals, with the findings of the preceding steps. A decided approval keeps only its previews.</summary>
    internal async Task<ImmutableArray<ApprovalItem>> AttachFindingsAsync(
        TenantId tenant, ImmutableArray<ApprovalItem> items, CancellationToken cancellationToken)
    {
        var shown = items.Index().Where(i => i.Item.State.IsOpen() || (i.Item.State != ApprovalState.Expired && HasPreview(i.Item))).ToList();
        if (shown.Count == 0) return items;
        var command = DatabaseExecutor.CreateCommand(
            SelectFindingsSql, tenant.Value, shown.Select(i => i.Item.SessionId.Value).ToArray(),
            shown.Select(i => i.Item.StepNumbers.Min()).ToArray(), shown.Select(i => HasPreview(i.Item)).ToArray(),
            shown.Select(i => FormatOwnPreviews(i.Item)).ToArray());
        var findings = (await database.QueryAsTenantAsync(tenant, command, ReadFindingsAsync, cancellationToken))
            .ToLookup(f => f.At, f => f.Finding);
        var result = items.ToBuilder();
        foreach (var (position, (itemIndex, item)) in shown.Index())
        {
            if (SelectShown(item, new([.. findings[position].Select(finding => AddLabel(item, finding))])) is { Steps.IsEmpty: false } selected)
                result[itemIndex] = item with { Findings = selected };
        }

        return result.MoveToImmutable();
    }

    private static ApprovalFindings SelectShown(ApprovalItem item, ApprovalFindings found)
    {
        var previews = found.Previews.ToList();
        if (!item.State.IsOpen())
        {
            // A retry repeats a preview, whose output is then no longer what the approvers saw.
            var isReviewed = previews.TrueForAll(preview => preview.EndedAt <= item.RequestedAt);
            found = new(isReviewed ? found.Steps.RemoveRange(found.EarlierOutputs) : []);
        }

        return previews.Count > ApprovalFindings.MaxPreviews ? new(found.Steps.Remove(previews[0])) { HasMorePreviews = true } : found;
    }

    private static StepFinding AddLabel(ApprovalItem item, StepFinding finding)
    {
        if (item.Steps.All(step => step.Label is null)) return finding;
        if (finding is { StepNumber: 1, Name: PhraseFallback.SqlCheckStepName, State: StepState.Succeeded })
            return finding with { Label = finding.Name, ServesStep = item.StepNumbers[0] };
        var served = item.Steps.FirstOrDefault(step => step.PreviewedBy == finding.StepNumber || step.StepNumber == finding.StepNumber);
        return finding with { Label = served?.Label ?? StepLabeler.FormatName(finding.Name) };
    }

    /// <summary>Previews run together at the start, so in a retry, other changes can lie between a step and its preview.</summary>
    private static string FormatOwnPreviews(ApprovalItem item) => string.Join(',', item.Steps.Select(step => step.PreviewedBy).OfType<int>());

    private static bool HasPreview(ApprovalItem item) => item.Steps.Any(s => !s.Fields.IsDefault && s.Fields.Any(f => f.Name == "preview"));

    private static async Task<List<(int At, StepFinding Finding)>> ReadFindingsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var findings = new List<(int, StepFinding)>();
        while (await reader.ReadAsync(cancellationToken))
        {
            var payloads = await reader.IsDBNullAsync(7, cancellationToken) ? [] : await reader.GetFieldValueAsync<string[]>(7, cancellationToken);
            var (approvalIndex, bytes) = ((int)reader.GetInt64(0) - 1, reader.GetInt64OrNull(6) ?? 0);
            var isPreview = reader.GetBoolean(8);
            var (text, isComplete) = isPreview
                ? PreviewExcerptBuilder.BuildExcerpt(payloads, bytes, reader.GetBoolean(9))
                : OutputExcerptBuilder.BuildExcerpt(payloads, bytes);
            findings.Add((approvalIndex, new()
            {
                StepNumber = reader.GetInt32(1),
                Name = reader.GetString(2),
                State = WireNames<StepState>.Parse(reader.GetString(3)),
                ExitCode = reader.GetInt32OrNull(4),
                EndedAt = new(reader.GetDateTime(5)),
                Output = text,
                IsPreview = isPreview,
                IsPrivate = payloads.Any(PrivateOutput.IsInPayload),
                HasMore = !isComplete,
            }));
        }

        return findings;
    }
}
