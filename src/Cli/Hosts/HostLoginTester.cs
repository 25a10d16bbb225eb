using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>The outcome of setting up one host.</summary>
/// <param name="Status">One of <c>ok</c>, <c>untested</c>, <c>failed</c> and <c>not_added</c>.</param>
/// <param name="Detail">What happened and what to do about it.</param>
internal sealed record HostSetupResult(string Status, string Detail, long? SessionId = null)
{
    internal const string Ok = "ok";
    internal const string Untested = "untested";
    internal const string Failed = "failed";
    internal const string NotAdded = "not_added";
}

/// <summary>Runs the connection test of <c>cavra host test</c> and sums it up in one line. Policy applies to it as to any run.</summary>
internal sealed class HostLoginTester(ApiCommandContext call, string name, string user)
{
    private const int MaxPolls = 150;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private string TestCommand => $"{CliExecutable.Name} host test {name}";

    internal async Task<HostSetupResult> TestAsync()
    {
        try
        {
            var started = await call.Api.PostAsync(
                HostCommands.Resource.GetResourcePath(name) + "/test", _ => { }, RunStartCommand.CreateIdempotencyKey(), call.CancellationToken);
            var id = started.GetInt64OrNull("session_id") ?? throw new CliFailureException("the server's response has no session_id.");
            return await WaitForResultAsync(id) with { SessionId = id };
        }
        catch (CliFailureException error)
        {
            // These refusals concern the test, and say nothing against the host.
            var status = ApiError.IsAnyOf(error.Code, ApiError.TicketBusy, ApiError.QuorumUnsatisfiable)
                ? HostSetupResult.Untested
                : HostSetupResult.Failed;
            return new(status, $"the login was not tested: {error.Message.Split('\n')[0]} To test it later: {TestCommand}");
        }
    }

    private async Task<HostSetupResult> WaitForResultAsync(long id)
    {
        for (var poll = 0; poll < MaxPolls; poll++)
        {
            var run = await call.Api.GetAsync(RunCommands.GetSessionPath(id), call.CancellationToken);
            var state = run.GetText("state");
            if (state == "completed")
                return new(HostSetupResult.Ok, $"logged in as {user}");
            if (state is "failed" or "cancelled" or "paused")
                return await DescribeFailureAsync(id, run);
            if (state == "waiting_for_approval")
                return new(HostSetupResult.Untested, $"the policy requires an approval for the login test. An approver runs: {CliExecutable.Name} approve {id}");
            await call.Context.Delay(PollInterval, call.CancellationToken);
        }

        return new(HostSetupResult.Failed, $"the login test has not finished. To see why: {CliExecutable.Name} run why {id}");
    }

    private async Task<HostSetupResult> DescribeFailureAsync(long id, JsonElement run)
    {
        // A paused test would block the next test of this host.
        if (run.GetText("state") == "paused")
            await call.Api.PostAsync(RunCommands.GetSessionPath(id) + "/cancel", json => json.WriteString("reason", "The login test failed"),
                RunStartCommand.CreateIdempotencyKey(), call.CancellationToken);
        var history = await call.Api.GetAsync("/api/v1/host-results?host=" + Uri.EscapeDataString(name), call.CancellationToken);
        var cause = history.GetItems("items").Where(item => item.GetInt64OrNull("step.session_id") == id).Select(item => item.GetText("step.detail"))
            .Concat(run.GetItems("steps").Select(step => step.GetText("detail"))).Append(run.GetText("detail"))
            .FirstOrDefault(detail => detail.Length > 0, "the login test failed");
        var fix = cause.Contains("Permission denied", StringComparison.Ordinal)
            ? $"Check the user name, and that ~{user}/.ssh/authorized_keys on the host has the public key"
            : "Fix this";
        return new(HostSetupResult.Failed, $"{cause.TrimEnd('.')}. {fix}, then run: {TestCommand}");
    }
}
