using System.Collections.Concurrent;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Previews;

/// <summary>Adds the diffs of private files to an open approval, for those who can decide on it.</summary>
public sealed class PrivateDiffReader(MatchListService lists, IAuditLog audit, TimeProvider time)
{
    private const int MaxHosts = 100;
    private const int MaxRememberedReads = 10_000;

    // Inboxes are polled, so each server records a reader once for each request.
    private readonly ConcurrentDictionary<(ApprovalId Approval, string Reader), bool> _audited = [];

    public async Task<ApprovalItem> AddDiffsAsync(ApprovalItem item, Actor approver, CancellationToken cancellationToken)
    {
        if (item.Findings is not { } findings || !item.State.IsOpen())
            return item;
        foreach (var step in item.Steps.Where(step => step.Inspection is { HasPrivateDiff: true }))
        {
            var number = step.Inspection!.StepNumber;
            if (findings.Previews.FirstOrDefault(each => each.StepNumber == number) is not { } finding)
                continue;
            await AuditAsync(item, approver, cancellationToken);
            var copies = step.Inspection.ListSteps();
            var hostsPerCopy = Math.Min(step.Hosts.Length / copies.Length, MaxHosts);
            var pages = new List<MatchPage>();
            foreach (var copy in copies.Take(MaxHosts))
                pages.AddRange(await lists.LoadDiffsAsync(new(approver.Tenant, item.SessionId, copy, 0), hostsPerCopy, cancellationToken));
            var diffs = pages.GroupBy(page => page.Diff, page => page.Host).Select(same => $"{string.Join(", ", same)}:\n{same.Key.TrimEnd()}");
            var lines = diffs.Prepend(finding.Output).SelectMany(text => text.Split('\n')).ToList();
            var length = 0;
            var shown = lines.TakeWhile(line => (length += line.Length + 1) <= 4 * ApprovalFindings.MaxPreviewLength).ToList();
            var hasMore = finding.HasMore || shown.Count < lines.Count || step.Hosts.Length > MaxHosts;
            var completed = finding with { Output = string.Join('\n', shown), HasMore = hasMore };
            findings = findings with { Steps = findings.Steps.Replace(finding, completed) };
        }

        return item with { Findings = findings };
    }

    private async Task AuditAsync(ApprovalItem item, Actor reader, CancellationToken cancellationToken)
    {
        if (_audited.ContainsKey((item.ApprovalId, reader.Subject)))
            return;
        await audit.WriteEntryAsync(
            new(time.GetUtcNow(), reader.Subject, reader.Tenant, "diff.read", $"session:{item.SessionId}", "ok", null, null), cancellationToken);
        if (_audited.Count >= MaxRememberedReads)
            _audited.Clear();
        _audited[(item.ApprovalId, reader.Subject)] = true;
    }
}
