using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Adds the reports of inspections without a preview step to the findings of their approvals.</summary>
internal sealed class UnnumberedPreviewReader(DatabaseExecutor database)
{
    private const int MaxChunks = 256;

    // A step's inspection is the last one that started before the request. An inspection ends before any request.
    private static readonly string SelectSql = $"""
        SELECT step.at, array_agg(part.payload::text ORDER BY part.event_id) FILTER (WHERE part.before < {16 * ApprovalFindings.MaxPreviewLength}),
          sum(part.bytes) + (count(*) = {MaxChunks})::integer, max(part.created_at)
        FROM unnest($2::bigint[], $3::text[], $4::timestamptz[]) WITH ORDINALITY AS step(session_id, step_numbers, requested_at, at)
        CROSS JOIN LATERAL (
          SELECT e.event_id, e.payload, e.created_at, size.bytes, sum(size.bytes) OVER (ORDER BY e.event_id) - size.bytes AS before
          FROM (
            SELECT s.step_number, max(s.event_id) AS event_id FROM execution_events s
            WHERE s.tenant_id = $1 AND s.session_id = step.session_id AND s.step_number = ANY (string_to_array(step.step_numbers, ',')::integer[])
              AND s.event_type = '{EventTypes.InspectionStarted}' AND s.created_at <= step.requested_at AND s.payload ->> 'recheck' IS NULL
            GROUP BY s.step_number) started
          JOIN execution_events e ON e.step_number = started.step_number AND e.event_id > started.event_id
          CROSS JOIN LATERAL (
            SELECT CASE WHEN e.event_type = '{EventTypes.InspectionOutput}' THEN octet_length(e.payload ->> 'data') END AS bytes) size
          WHERE e.tenant_id = $1 AND e.session_id = step.session_id AND size.bytes > 0 AND e.created_at <= step.requested_at
          ORDER BY e.event_id LIMIT {MaxChunks}
        ) part
        GROUP BY step.at ORDER BY step.at
        """;

    internal async Task<ImmutableArray<ApprovalItem>> AttachAsync(
        TenantId tenant, ImmutableArray<ApprovalItem> items, CancellationToken cancellationToken)
    {
        var steps = items.Index().Where(entry => entry.Item.State != ApprovalState.Expired)
            .SelectMany(entry => entry.Item.Steps.Where(IsInspected), (entry, step) => (entry.Index, entry.Item, Step: step)).ToList();
        if (steps.Count == 0) return items;
        var command = DatabaseExecutor.CreateCommand(
            SelectSql, tenant.Value, steps.Select(entry => entry.Item.SessionId.Value).ToArray(),
            steps.Select(entry => FormatNumbers(entry.Step)).ToArray(), steps.Select(entry => entry.Item.RequestedAt.UtcDateTime).ToArray());
        foreach (var (position, report) in await database.QueryAsTenantAsync(tenant, command, ReadReportsAsync, cancellationToken))
        {
            var (index, _, step) = steps[position];
            var findings = items[index].Findings ?? new([]);
            var finding = report with { StepNumber = step.StepNumber, Name = PlannedPreview.StepNamePrefix + step.Name, Label = step.Label };
            finding = finding with { HasMore = finding.HasMore || step.Inspection!.ListSteps().Length > MaxChunks };
            if (step.Inspection!.IsEstimate)
                finding = finding with { IsEstimate = true, Output = $"{PreviewEstimate.Label}\n{finding.Output}" };
            else if (step.Inspection.IsUnbound)
                finding = finding with { IsEstimate = true };
            items = items.SetItem(index, items[index] with { Findings = findings with { Steps = [finding, .. findings.Steps] } });
        }

        return items;
    }

    private static string FormatNumbers(ApprovalStep step) => string.Join(',', step.Inspection!.ListSteps().Take(MaxChunks));

    private static bool IsInspected(ApprovalStep step) =>
        step.Inspection is { State: not StepState.Skipped } inspection && inspection.StepNumber == step.StepNumber;

    private static async Task<List<(int Position, StepFinding Report)>> ReadReportsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var reports = new List<(int, StepFinding)>();
        while (await reader.ReadAsync(cancellationToken))
        {
            var payloads = await reader.GetFieldValueAsync<string[]>(1, cancellationToken);
            var (text, isWhole) = PreviewExcerptBuilder.BuildExcerpt(payloads, reader.GetInt64(2), isStart: true);
            reports.Add(((int)reader.GetInt64(0) - 1, new()
            {
                StepNumber = 0,
                Name = "",
                State = StepState.Succeeded,
                EndedAt = new(reader.GetDateTime(3)),
                Output = text,
                IsPreview = true,
                IsPrivate = payloads.Any(PrivateOutput.IsInPayload),
                HasMore = !isWhole,
            }));
        }

        return reports;
    }
}
