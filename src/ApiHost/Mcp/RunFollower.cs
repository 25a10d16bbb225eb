using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>Waits until a session finishes or needs a person, and reports its status to an MCP client.</summary>
internal sealed class RunFollower(InnerRequests api, IGrainFactory grains, TimeProvider time)
{
    /// <summary>The maximum wait for a client that receives no progress notifications. Most clients time out after one minute.</summary>
    public const int MostWait = 50;

    /// <summary>The maximum wait for a client that receives progress notifications.</summary>
    public const int MostFollowed = 600;

    // Each host's output requires a separate request.
    private const int MostNamed = 20;
    private const int MostNamedBytes = 64 * 1024;

    private const string Executions = "/api/v1/executions";
    private const string Ended = "ended";

    // Wait in short intervals, because each wait is a grain call with its own timeout.
    private static readonly TimeSpan Piece = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TellAgain = TimeSpan.FromSeconds(10);

    /// <summary>Waits until the session finishes, newly requires a person or the wait times out, and returns the session's status.</summary>
    /// <param name="seconds">The maximum time to wait.</param>
    /// <param name="throughQuestions">Whether to keep waiting when the session newly requires an approval or is paused.</param>
    public async Task<CallToolResult> Follow(long run, long seconds, bool throughQuestions, RequestContext<CallToolRequestParams> call)
    {
        var (began, told) = (time.GetTimestamp(), time.GetTimestamp());
        var token = call.Params?.ProgressToken;
        var most = TimeSpan.FromSeconds(Math.Clamp(seconds, 0, token is null ? MostWait : MostFollowed));
        string? asked = null;
        while (true)
        {
            var answer = await api.Get(Executions + "/{id}", ("id", Text(run)));
            if (!answer.IsGood) return ToolAnswer.Refused(answer);
            var left = most - time.GetElapsedTime(began);
            var question = Question(answer.Json);
            var isNew = asked is not null && question.Length > 0 && question != asked && !throughQuestions;
            if (left <= TimeSpan.Zero || question == Ended || isNew)
                return ToolAnswer.Of(RunSummary.Of(answer.Json), await Printed(run, answer.Json));
            asked = question;
            if (token is { } listener && time.GetElapsedTime(told) >= TellAgain)
            {
                told = time.GetTimestamp();
                await Tell(call, listener, time.GetElapsedTime(began), answer.Json);
            }

            await grains.GetGrain<IExecutionSession>(run).AwaitEnd(left < Piece ? left : Piece);
        }
    }

    private static Task Tell(RequestContext<CallToolRequestParams> call, ProgressToken listener, TimeSpan waited, JsonObject session)
    {
        var asked = RunSummary.Open(session).Select(a => a["quorum"]!.ToString()).FirstOrDefault();
        return call.Server.NotifyProgressAsync(listener, new ProgressNotificationValue
        {
            Progress = (float)waited.TotalSeconds,
            Message = asked is null ? $"The run is {session["state"]}." : $"The run is waiting for {asked}.",
        });
    }

    /// <summary>
    /// Returns a key that identifies the human action that the session is waiting for. The key is empty while the session proceeds
    /// automatically, and <see cref="Ended"/> once it has finished.
    /// </summary>
    private static string Question(JsonObject session) => session["state"]!.ToString() switch
    {
        "queued" or "assigning_worker" or "executing" or "rollback" => "",
        "paused" => "paused",
        "waiting_for_approval" => string.Join(' ', RunSummary.Open(session).Select(a => a["approval_id"])),
        _ => Ended,
    };

    /// <summary>
    /// Returns the step output to include in the result: the last lines for a finished session, or the output that approvers see for a
    /// session that awaits approval.
    /// </summary>
    private async Task<IEnumerable<CallToolResult>> Printed(long run, JsonObject session)
    {
        if (Question(session) == Ended)
        {
            await NameHosts(run, session);
            return LastLines.Of(run, session);
        }

        if (session["state"]!.ToString() != "waiting_for_approval") return [];
        var inbox = await api.Get("/api/v1/approvals", ("session_id", Text(run)));
        if (!inbox.IsGood) return [];
        return
            from item in inbox.Json["items"]!.AsArray()
            where item!["findings"] is not null
            from step in item["findings"]!["steps"]!.AsArray()
            select ToolAnswer.Printed(
                $"Step {step["step_number"]} of run {run} {step["state"]} at {step["ended_at"]}, exit code {step["exit_code"] ?? "none"}. "
                    + "The last lines of its output follow. "
                    + (step["is_preview"] is null
                        ? "Approvers see these lines, but the approval does not cover them."
                        : "These lines show what would change. The approval becomes invalid if the preview changes."),
                step["output"]!.ToString());
    }

    /// <summary>
    /// Prefixes each output line of a multi-host step with its host name, so that interleaved lines are not attributed to the wrong host.
    /// </summary>
    private async Task NameHosts(long run, JsonObject session)
    {
        foreach (var step in session["steps"]!.AsArray())
        {
            var number = step!["step_number"]!.ToString();
            if (step["hosts"] is not JsonArray { Count: > 1 and <= MostNamed } hosts) continue;
            if (session["outputs"]?[number] is not JsonObject printed || printed["bytes"]!.GetValue<long>() > MostNamedBytes) continue;
            var lines = new StringBuilder();
            foreach (var host in hosts.Select(h => h!["host"]!.ToString()))
            {
                var output = await api.Get(Executions + "/{id}/steps/{step}/output", ("id", Text(run)), ("step", number), ("host", host));
                if (!output.IsGood) return;
                foreach (var line in output.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
                    lines.Append(host).Append(": ").Append(line).Append('\n');
            }

            (printed["stdout_tail"], printed["stderr_tail"]) = (lines.ToString(), "");
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
