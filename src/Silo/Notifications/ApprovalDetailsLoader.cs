using System.Text.Json.Nodes;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>Loads the steps and commands of an approval when its notification is sent. The outbox does not store commands.</summary>
internal static class ApprovalDetailsLoader
{
    /// <summary>Returns the approval's details, or null if the event is not about an approval or the approval is no longer open.</summary>
    public static async Task<ApprovalNotificationDetails?> LoadDetailsAsync(
        IApprovalStore approvals, IApprovalReader reader, JsonElement payload, DateTimeOffset now)
    {
        if (!payload.TryGetProperty("approval_id", out var id) || id.GetString() is not { } approvalId)
            return null;
        if (await approvals.LoadApprovalAsync(new ApprovalId(approvalId)) is not { } task || !task.State.IsOpen())
            return null;
        var request = task.Request;
        var isNumbered = request.Steps.All(step => step.Label is null);
        var steps = request.StepNumbers.Select((number, index) =>
        {
            var step = request.Steps.FirstOrDefault(s => s.StepNumber == number);
            var hosts = step?.AllHosts ?? [];
            var command = index < request.Commands.Length ? SqlParameterTypes.FormatWithoutMarkers(request.Commands[index]) : "";
            command += step is null ? "" : DescribeLoop(step);
            return new NotificationStep(number, step?.Label ?? step?.Name ?? "", command, hosts) { Effect = step?.Effect, IsNumbered = isNumbered };
        });
        return new ApprovalNotificationDetails(FormatRequester(request), request.Origin?.Reason ?? "", request.ExpiresAt, [.. steps])
        {
            PriorStepOutputs = await LoadFindingsAsync(reader, request, now),
        };
    }

    /// <summary>A loop's command has only a template for its items.</summary>
    private static string DescribeLoop(ApprovalStep step)
    {
        if ((step.Fields.IsDefault ? null : step.Fields.FirstOrDefault(field => field.Name == "for_each")) is not { } items)
            return "";
        var directory = step.Fields.FirstOrDefault(field => field.Name == "cwd")?.Value;
        (string Name, string? Value)[] lines = [("cwd", directory), ("when", step.When), (items.Name, items.Value)];
        return string.Concat(
            lines.Where(line => line.Value is not null).Select(line => $"\n{line.Name}: {StepFolderFormatter.FormatField(line.Name, line.Value!)}"));
    }

    /// <summary>Adds the earlier rejections to a notification about an approval.</summary>
    public static async Task<NotificationContent> AddObjectionsAsync(
        IApprovalReader reader, TenantId tenant, NotificationContent notice, IReadOnlyDictionary<string, string> names)
    {
        if (notice.GetFieldText("approval_id") is not { Length: > 0 } id) return notice;
        var filter = new ApprovalFilter("all", IncludeFindings: false) { Approval = new(id) };
        var page = await reader.ListInboxAsync(tenant, filter, 1, null, CancellationToken.None);
        if (page.Items is not [{ Recap.Objections: { IsDefault: false } objections }]) return notice;
        var payload = JsonObject.Create(notice.Payload)!;
        var lines = objections.Select(entry => entry.Describe(PersonNameFormatter.Format(entry.By, names.GetValueOrDefault(entry.By))));
        payload["objections"] = new JsonArray([.. lines.Select(line => (JsonNode)line)]);
        return notice with { Payload = JsonElement.Parse(payload.ToJsonString()) };
    }

    private static async Task<ImmutableArray<NotificationStepOutput>> LoadFindingsAsync(
        IApprovalReader reader, ApprovalRequest request, DateTimeOffset now)
    {
        var approvalPage = await reader.ListInboxAsync(request.Tenant, new(Session: request.Session), 10, null, CancellationToken.None);
        var findings = approvalPage.Items.FirstOrDefault(i => i.ApprovalId == request.ApprovalId)?.Findings;
        if (findings is null) return [];
        return [.. findings.Steps.Select(ToOutput)];

        NotificationStepOutput ToOutput(StepFinding step) =>
            new(FormatFindingSummary(step, now), step.Output) { IsPreview = step.IsPreview, IsEstimate = step.IsEstimate };
    }

    private static string FormatFindingSummary(StepFinding step, DateTimeOffset now)
    {
        var exitCodeText = step.ExitCode is { } exitCode ? $", exit code {exitCode}" : "";
        var subject = step.Label ?? $"Step {step.StepNumber}: {step.Name}";
        var minutes = Math.Max(0, (long)(now - step.EndedAt).TotalMinutes);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{subject}, {step.State.ToWireName()}{exitCodeText}, {(minutes == 0 ? "just now" : $"{minutes} min ago")}"
        );
    }

    private static string FormatRequester(ApprovalRequest request) => request.Origin is not { Source: not SessionSource.Person } origin
        ? request.RequestedBy
        : $"{request.RequestedBy} ({origin.Source.ToWireName()})";
}
