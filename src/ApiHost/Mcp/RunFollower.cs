using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>Waits for runs, and for the people whom they ask.</summary>
internal sealed class RunFollower(InnerRequests api, IGrainFactory grains, TimeProvider time)
{
    /// <summary>Longest wait, in seconds, of a client that hears nothing meanwhile: most give up after a minute.</summary>
    public const int MostWait = 50;

    /// <summary>The same for a client that is told that the call goes on.</summary>
    public const int MostFollowed = 600;

    // Each host is asked for by itself.
    private const int MostNamed = 20;
    private const int MostNamedBytes = 64 * 1024;

    private const string Executions = "/api/v1/executions";
    private const string Ended = "ended";

    // Each wait is a call to a grain, which has a limit of its own.
    private static readonly TimeSpan Piece = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TellAgain = TimeSpan.FromSeconds(10);

    /// <summary>Tells how a run stands, after a wait for its end or for a question to people that was not open before.</summary>
    /// <param name="run">Its number.</param>
    /// <param name="seconds">Longest wait.</param>
    /// <param name="throughQuestions">Whether questions are waited through, until people have decided.</param>
    /// <param name="call">The call that waits.</param>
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

    /// <summary>What people are asked; empty while the run goes on by itself.</summary>
    private static string Question(JsonObject session) => session["state"]!.ToString() switch
    {
        "queued" or "assigning_worker" or "executing" or "rollback" => "",
        "paused" => "paused",
        "waiting_for_approval" => string.Join(' ', RunSummary.Open(session).Select(a => a["approval_id"])),
        _ => Ended,
    };

    /// <summary>What the steps printed: of a run that waits, what people are shown of it; of one that has ended, the last lines.</summary>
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

    /// <summary>Of a step on several hosts each line says whose it is: the mixture would be taken for another host's.</summary>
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
