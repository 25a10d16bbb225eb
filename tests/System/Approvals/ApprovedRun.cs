using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>Approves each request of a run, and records what the approver was told. Texts name the site as <see cref="Scenario.Site"/>.</summary>
internal sealed class ApprovedRun(ScenarioTargets targets, string site, long id, StringBuilder transcript)
{
    private const int MaxRequests = 8;
    private static readonly string[] Voters = ["approver", "approver2"];
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(50));

    internal long Id => id;

    internal JsonNode View { get; private set; } = null!;

    internal string State => $"{View["state"]}";

    /// <summary>The latest claims, by step number.</summary>
    internal Dictionary<int, StepClaims> Claims { get; } = [];

    /// <summary>The steps that run the user's lines.</summary>
    internal List<JsonNode> Changes =>
        [.. View["steps"]!.AsArray().OfType<JsonNode>().Where(step => (bool?)step["is_preview"] != true && step["serves_step"] is null)];

    /// <summary>Waits until the run ends or needs a person, and returns whether it asks for an approval.</summary>
    internal async Task<bool> WaitForRequestAsync()
    {
        View = await targets.Client.WaitUntilSettledAsync(id);
        return State == "waiting_for_approval";
    }

    /// <param name="beforeFirstVote">Runs after the approver has read the first request.</param>
    internal async Task ApproveUntilSettledAsync(Func<Task>? beforeFirstVote = null)
    {
        using var approver = targets.Installation.CreateClient("approver");
        for (var count = 0; await WaitForRequestAsync(); count++)
        {
            count.ShouldBeLessThan(MaxRequests);
            var page = await Poller.ReadUntilAsync(
                () => GetAsync(approver, $"approvals?session_id={id}"), found => found["items"] is JsonArray { Count: > 0 });
            var request = page["items"]![0]!;
            await RecordAsync(approver, request);
            if (count == 0 && beforeFirstVote is not null)
                await beforeFirstVote();
            foreach (var voter in Voters.Take($"{request["quorum"]}".StartsWith('2') ? 2 : 1))
                await targets.Client.ApproveStepAsync(id, (int)request["step_numbers"]![0]!, voter: voter);
            await RetryOutdatedPreviewAsync();
        }

        transcript.AppendLine($"run {id} is {State}: {View["reason"]} {View["detail"]}");
        foreach (var step in View["steps"]!.AsArray())
            transcript.AppendLine($"  step {step!["step_number"]}: {step["state"]} {step["reason"]} {step["detail"]}");
    }

    /// <summary>Without a preview, a step can still show the text of a script, or why its rows are missing.</summary>
    private static bool HasPreview(JsonNode step, bool hasRows) => $"{step["connector"]}" == "database"
        ? hasRows
        : $"{step["effect"]!["preview"]}" != "none" || (bool?)step["inspection"]?["is_estimate"] == true;

    private static string FormatMatches(JsonNode page)
    {
        var lines = page["warnings"]!.AsArray().Select(warning => $"Warning: {warning}").ToList();
        foreach (var list in page["lists"]!.AsArray())
        {
            lines.Add($"{list!["summary"]}");
            lines.AddRange(list["notes"]!.AsArray().Select(note => $"  {note}"));
            lines.AddRange(list["entries"]!.AsArray().Select(entry => $"  {entry!["detail"]}  {entry["name"]}"));
        }

        return string.Join('\n', lines.Append($"{page["diff"]}"));
    }

    /// <summary>A step whose preview is outdated does not start. If its run pauses, the user asks for a new preview.</summary>
    private async Task RetryOutdatedPreviewAsync()
    {
        await WaitForRequestAsync();
        if ($"{State} {View["reason"]}" == "paused step_failed" && Changes.Exists(step => $"{step["reason"]}" == "digest_mismatch"))
            await targets.Client.SendDirectiveAsync(id, "retry");
    }

    private async Task RecordAsync(HttpClient approver, JsonNode request)
    {
        transcript.AppendLine($"request of run {id} ({request["recap"]?["effect_label"]}): {request["failure_effect"]}");
        var findings = request["findings"]?["steps"]?.AsArray().OfType<JsonNode>().Where(step => (bool?)step["is_preview"] == true).ToList() ?? [];
        foreach (var step in request["steps"]!.AsArray().OfType<JsonNode>())
        {
            var number = (int)step["step_number"]!;
            var previewNumber = (int?)step["inspection"]?["step_number"] ?? (int?)step["previewed_by"] ?? FindPreviewStep(number);
            var preview = $"{findings.Find(finding => (int)finding["step_number"]! == previewNumber)?["output"]}";
            if (step["fields"]?.AsArray().FirstOrDefault(field => $"{field!["name"]}" == "listed_in_step") is { } listed)
            {
                var matches = await GetAsync(approver, $"executions/{id}/steps/{listed["value"]}/matches");
                preview = matches["hosts"] is JsonArray { Count: > 0 } hosts ? FormatMatches(hosts[0]!) : preview;
            }

            var rows = $"{step["connector"]}" == "database" ? await GetAsync(approver, $"executions/{id}/steps/{previewNumber}/result?page=1") : null;
            var tables = rows?["tables"]?.AsArray().OfType<JsonNode>().ToList() ?? [];
            var hasPreview = HasPreview(step, hasRows: tables.Count > 0);
            Claims[number] = new($"{step["effect"]!["reversal"]}", hasPreview ? preview : "", tables, $"{request["failure_effect"]}");
            transcript.AppendLine($"  step {number}, {step["name"]}: {step["effect"]!.ToJsonString()} {step["inspection"]?["undo_obstacle"]}");
            foreach (var line in preview.Split('\n').Concat(tables.Select(table => $"{table["title"]} {table["rows"]!.ToJsonString()}")))
                transcript.AppendLine($"    | {line}");
        }
    }

    private int FindPreviewStep(int number) =>
        (int?)View["steps"]!.AsArray().FirstOrDefault(step => (int?)step!["serves_step"] == number)?["step_number"] ?? number;

    private async Task<JsonNode> GetAsync(HttpClient approver, string path)
    {
        using var response = await approver.GetAsync(new Uri($"/api/v1/{path}", UriKind.Relative));
        return JsonNode.Parse((await response.Content.ReadAsStringAsync()).Replace(site, Scenario.Site, StringComparison.Ordinal))!;
    }
}
