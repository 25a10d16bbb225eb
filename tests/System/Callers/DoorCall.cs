using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Callers;

/// <summary>Sends one command through a door under a new ticket, and follows it as its approvers would.</summary>
internal sealed class DoorCall(DoorFixture site, Door door)
{
    internal static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    internal static readonly Poller Poller = new(Timeout, TimeSpan.FromMilliseconds(250));

    private const int MaxLoggedReply = 800;

    private readonly StringBuilder _log = new();

    /// <summary>The ticket, and the name of the call's directory or table.</summary>
    internal string Name { get; } = $"t{Guid.NewGuid():N}"[..12];

    internal string Folder => $"/data/{Name}";

    internal bool IsSql { get; set; }

    internal bool ShouldApprove { get; set; } = true;

    /// <summary>Runs after the approver has read the request, and before the first vote.</summary>
    internal Func<Task> WhileWaiting { get; set; } = () => Task.CompletedTask;

    /// <summary>The first approval request, or null if nobody was asked.</summary>
    internal JsonNode? Request { get; private set; }

    /// <summary>What <c>cavra approvals</c> showed for <see cref="Request"/>.</summary>
    internal string Review { get; private set; } = "";

    /// <summary>The latest run, when it had ended, paused or asked for an approval that it does not get. Null if none was started.</summary>
    internal JsonNode? Run { get; private set; }

    internal string State => $"{Run?["state"]}";

    internal int? ExitCode => Run?["steps"]!.AsArray().Select(step => (int?)step!["exit_code"]).LastOrDefault(code => code is not null);

    /// <summary>What the caller was told.</summary>
    internal string Reply { get; private set; } = "";

    internal string Log => _log.ToString();

    private DoorSender Sender => new(site, door, Name, IsSql);

    internal Task SendAsync(string command) => FollowAsync(Sender.SendAsync(command));

    internal Task UndoAsync() => FollowAsync(Sender.PostAsync($"/api/v1/executions/{Run.ShouldNotBeNull(Log)["session_id"]}/undo", new { }));

    internal async Task<string> ReadOutputAsync(string user) =>
        (await site.TryRunCliAsync("run", "logs", $"{Run?["session_id"]}", "--as", user)).Output;

    private async Task FollowAsync(Task<string> call)
    {
        using var http = site.Installation.CreateClient();
        (Request, Run) = (null, null);
        JsonNode? stopped = null;
        JsonNode? latest = null;
        await Poller.UntilAsync(async () =>
        {
            // A caller that has returned starts no more runs, so this must be read before the list.
            var hasReturned = call.IsCompleted;
            var page = await http.GetFromJsonAsync<JsonNode>($"/api/v1/executions?ticket_id={Name}&limit=1");
            latest = page!["items"]!.AsArray().FirstOrDefault();
            var state = $"{latest?["state"]}";
            if (stopped is null && (state == "paused" || (state == "waiting_for_approval" && !await TryApproveAsync(latest!))))
            {
                var id = (long)latest!["session_id"]!;
                stopped = await site.Client.GetSessionAsync(id);
                await site.Client.CancelSessionAsync(id);
            }

            return hasReturned && (state is "" or "completed" or "failed" or "cancelled");
        }, $"the run of {door} to end");
        Reply = await call;
        Run = stopped ?? (latest is null ? null : await site.Client.GetSessionAsync((long)latest["session_id"]!));
        var failure = Run?["failure"]?.ToJsonString();
        _log.AppendJoin('\n', Reply[..Math.Min(Reply.Length, MaxLoggedReply)], State, Run?["detail"], failure, "");
    }

    /// <summary>Approves the first request, by the digest that was shown. Returns false for a request that is to get no approval.</summary>
    private async Task<bool> TryApproveAsync(JsonNode run)
    {
        using var approver = site.Installation.CreateClient("approver");
        var page = await approver.GetFromJsonAsync<JsonNode>($"/api/v1/approvals?session_id={run["session_id"]}");
        if (page!["items"]!.AsArray().FirstOrDefault() is not { } request || $"{request["approval_id"]}" == $"{Request?["approval_id"]}")
            return true;
        if (Request is not null)
            return false;

        Request = request;
        Review = await site.RunCliAsync("approvals", $"{run["session_id"]}", "--as", "approver");
        _log.AppendLine(Review);
        if (!ShouldApprove)
            return false;
        await WhileWaiting();
        var vote = new
        {
            step_number = (int)request["step_numbers"]![0]!,
            approval_id = $"{request["approval_id"]}",
            digest = $"{request["digest"]}",
            approved = true,
        };
        foreach (var voter in $"{request["quorum"]}".StartsWith('2') ? ["approver", "approver2"] : (string[])["approver"])
        {
            using var client = site.Installation.CreateClient(voter);
            using var response = await client.PostAsJsonAsync($"/api/v1/executions/{run["session_id"]}/approve", vote);
            response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        }

        return true;
    }
}
