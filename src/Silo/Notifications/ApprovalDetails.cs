using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>Loads the steps and commands of an approval when its notification is sent. The outbox does not store commands.</summary>
internal static class ApprovalDetails
{
    /// <summary>Returns the approval's details, or null if the event is not about an approval or the approval is no longer open.</summary>
    public static async Task<NoticeDetails?> Of(IApprovalStore approvals, IApprovalReader reader, JsonElement payload, DateTimeOffset now)
    {
        if (!payload.TryGetProperty("approval_id", out var id) || id.GetString() is not { } approval) return null;
        if (await approvals.Load(new ApprovalId(approval)) is not { } task || !task.State.IsOpen()) return null;
        var request = task.Request;
        var steps = request.StepNumbers.Select((number, at) =>
        {
            var step = request.Steps.FirstOrDefault(s => s.StepNumber == number);
            var hosts = step is null || step.Hosts.IsDefault ? [] : step.Hosts;
            return new NoticeStep(number, step?.Name ?? "", at < request.Commands.Length ? request.Commands[at].ToString() : "", hosts);
        });
        return new NoticeDetails(AskedBy(request), request.Origin?.Reason ?? "", request.ExpiresAt, [.. steps])
        {
            Findings = await Found(reader, request, now),
        };
    }

    private static async Task<ImmutableArray<NoticeFinding>> Found(IApprovalReader reader, ApprovalRequest request, DateTimeOffset now)
    {
        var open = await reader.List(request.Tenant, new(Session: request.Session), 10, null, CancellationToken.None);
        var findings = open.Items.FirstOrDefault(i => i.ApprovalId == request.ApprovalId)?.Findings;
        return findings is null ? [] : [.. findings.Steps.Select(s => new NoticeFinding(About(s, now), s.Output))];
    }

    private static string About(StepFinding step, DateTimeOffset now)
    {
        var code = step.ExitCode is { } exit ? $", exit code {exit}" : "";
        var minutes = Math.Max(0, (long)(now - step.EndedAt).TotalMinutes);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"Step {step.StepNumber}: {step.Name}, {step.State.WireName()}{code}, {(minutes == 0 ? "just now" : $"{minutes} min ago")}"
        );
    }

    private static string AskedBy(ApprovalRequest request) => request.Origin is not { Source: not SessionSource.Person } origin
        ? request.RequestedBy
        : $"{request.RequestedBy} ({origin.Source.WireName()})";
}
