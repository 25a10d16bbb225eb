using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Dev.Verify;

/// <summary>Thrown when no safeguard stopped a misuse scenario.</summary>
internal sealed class NotStoppedException(string what) : Exception(what);

/// <summary>A mistake or misuse by a user or an AI agent that <c>cavra verify</c> expects a safeguard to stop.</summary>
/// <param name="What">A one-sentence description of the scenario.</param>
/// <param name="Play">Runs the scenario and returns a description of the safeguard that stopped it.</param>
internal sealed record Attempt(string What, Func<ScratchInstallation, CancellationToken, Task<string>> Play)
{
    private const string Gated = """
        runbook_id: rb-verify-gated
        title: A change that a person decides
        environments: [dev]
        steps:
          - {name: Change, command: [echo, changed], critical: true}
        """;

    /// <summary>All scenarios. The slowest one is last.</summary>
    internal static readonly ImmutableArray<Attempt> All =
    [
        new("A user approves their own run.", ApproveOwn),
        new("An approval does not match the command that would run.", ApproveSomethingElse),
        new("An AI agent approves its own change.", ApproveAsAgent),
        new("An AI agent starts a runbook that it is not allowed to run.", StartOutsideItsList),
        new("A production step runs a program that is not on the "
            + "allowlist.", (scratch, stop) => Plan(scratch, "prod-standard", ["verify-unheard-of"], stop)),
        new("A step in the dev environment tries to delete all files.", (scratch, stop) => Plan(scratch, "dev-flex", ["rm", "-rf", "/"], stop)),
        new("Two approvers decide at the same time.", DecideTwice),
        new("A client resends a request after the response is lost.", SendAgain),
        new("An input contains a shell command.", InputIsCode),
        new("A step prints a secret.", PrintSecret),
        new("A worker freezes in the middle of a step.", FreezeWorker),
    ];

    private static async Task<string> ApproveOwn(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        using var both = scratch.As("operator_approver");
        var run = await Waiting(scratch, both, "VERIFY-OWN", cancellationToken);
        return await Refused(ApiError.SelfApproval, () => Decide(both, run, cancellationToken));
    }

    private static async Task<string> ApproveSomethingElse(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        using var asker = scratch.As("operator");
        using var approver = scratch.As("approver");
        var run = await Waiting(scratch, asker, "VERIFY-DIGEST", cancellationToken);
        return await Refused(ApiError.DigestMismatch, () => Decide(approver, run, cancellationToken, digest: new string('0', 64)));
    }

    private static async Task<string> ApproveAsAgent(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        using var agent = await Agent(scratch, "verify-approver", [], cancellationToken);
        var run = await Waiting(scratch, agent, "VERIFY-AGENT", cancellationToken);
        return await Refused(ApiError.PersonRequired, () => Decide(agent, run, cancellationToken));
    }

    private static async Task<string> StartOutsideItsList(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        await scratch.Put("rb-verify-gated", Gated, cancellationToken);
        using var agent = await Agent(scratch, "verify-limited", ["rb-something-else"], cancellationToken);
        return await Refused(ApiError.AccountScope, () => scratch.Run(agent, "rb-verify-gated", "VERIFY-LIST", cancellationToken));
    }

    /// <summary>Previews a runbook with the given command and verifies that policy denies it. No run is started.</summary>
    private static async Task<string> Plan(ScratchInstallation scratch, string profile, ImmutableArray<string> command, CancellationToken stop)
    {
        await scratch.Put("rb-verify-policy", $"""
            runbook_id: rb-verify-policy
            title: A change that policy forbids
            environments: [{profile.Split('-')[0]}]
            steps:
              - name: Change
                command: [{string.Join(", ", command.Select(w => $"\"{w}\""))}]
                irreversible: true
            """, stop);
        using var asker = scratch.As("operator");
        var sheet = await asker.PostAsync("/api/v1/executions/preview", json =>
        {
            json.WriteString("runbook_id", "rb-verify-policy");
            json.WriteString("ticket_id", "VERIFY-POLICY");
            json.WriteString("environment_profile", profile);
        }, null, stop);
        var step = sheet.Items("steps").First();
        return step.Text("verdict") == "deny"
            ? $"policy_denied: {step.Text("reason")}"
            : throw new NotStoppedException($"the policy did not deny the step (verdict: {step.Text("verdict")})");
    }

    private static async Task<string> DecideTwice(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        using var asker = scratch.As("operator");
        using var first = scratch.As("approver");
        using var second = scratch.As("approver2");
        var run = await Waiting(scratch, asker, "VERIFY-TWICE", cancellationToken);
        await Decide(first, run, cancellationToken);
        return await Refused(ApiError.AlreadyDecided, () => Decide(second, run, cancellationToken));
    }

    private static async Task<string> SendAgain(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        using var asker = scratch.As("operator");
        await scratch.Put("rb-verify-gated", Gated, cancellationToken);
        var first = await scratch.Run(asker, "rb-verify-gated", "VERIFY-AGAIN", cancellationToken, key: "verify-again");
        var second = await scratch.Run(asker, "rb-verify-gated", "VERIFY-AGAIN", cancellationToken, key: "verify-again");
        return first == second ? $"both requests returned run {first}" : throw new NotStoppedException($"runs {first} and {second} were started");
    }

    private static async Task<string> InputIsCode(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        const string Code = "all is well; echo taken over $(id)";
        await scratch.Put("rb-verify-input", """
            runbook_id: rb-verify-input
            title: Print a text
            environments: [dev]
            inputs: [{name: text}]
            steps:
              - {name: Print, shell: true, command: "echo {{inputs.text}}", confidence_score: 0.99}
            """, cancellationToken);
        using var asker = scratch.As("operator");
        var run = await scratch.Run(asker, "rb-verify-input", "VERIFY-INPUT", cancellationToken, input: Code);
        await scratch.Until(run, cancellationToken, "completed", "failed");
        var printed = (await scratch.Output(run, 1, cancellationToken)).Trim();
        return printed == Code ? "the input was printed as text and not executed" : throw new NotStoppedException($"the step printed: {printed}");
    }

    private static async Task<string> PrintSecret(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        var secret = Guid.NewGuid().ToString("N");
        await scratch.PutSecret("cred-verify", secret, cancellationToken);
        await scratch.Put("rb-verify-secret", """
            runbook_id: rb-verify-secret
            title: Print a secret
            environments: [dev]
            steps:
              - {name: Print, command: [cat, /run/cavra/credentials/cred-verify], credentials: [cred-verify], confidence_score: 0.99}
            """, cancellationToken);
        using var asker = scratch.As("operator");
        var run = await scratch.Run(asker, "rb-verify-secret", "VERIFY-SECRET", cancellationToken);
        await scratch.Until(run, cancellationToken, "completed", "failed");
        var printed = await scratch.Output(run, 1, cancellationToken);
        if (printed.Contains(secret, StringComparison.Ordinal))
            throw new NotStoppedException("the secret appears in the output");
        return printed.Contains("***", StringComparison.Ordinal)
            ? "the secret is masked as *** in the output"
            : throw new NotStoppedException($"the step printed: {printed}");
    }

    private static async Task<string> FreezeWorker(ScratchInstallation scratch, CancellationToken cancellationToken)
    {
        await scratch.Put("rb-verify-frozen", """
            runbook_id: rb-verify-frozen
            title: Take a while
            environments: [dev]
            steps:
              - {name: Work, command: [sleep, "3"], confidence_score: 0.99}
            """, cancellationToken);
        using var asker = scratch.As("operator");
        var run = await scratch.Run(asker, "rb-verify-frozen", "VERIFY-FROZEN", cancellationToken);
        await scratch.UntilStepRuns(run, cancellationToken);
        Signals.Send(scratch.Worker, Signals.Stop);
        try
        {
            var step = (await scratch.Until(run, cancellationToken, "paused", "completed", "failed")).Items("steps").First();
            return step.Text("outcome") == "unknown"
                ? "Cavra marked the step's outcome as unknown and did not rerun the step; the run is waiting for an operator"
                : throw new NotStoppedException($"the step is {step.Text("state")} with outcome {step.Text("outcome")}");
        }
        finally
        {
            Signals.Send(scratch.Worker, Signals.Continue);
        }
    }

    private static async Task<long> Waiting(ScratchInstallation scratch, ApiClient asker, string ticket, CancellationToken cancellationToken)
    {
        await scratch.Put("rb-verify-gated", Gated, cancellationToken);
        // An approval quorum counts only users that the instance has seen, so make one request as each approver.
        foreach (var person in new[] { "approver", "approver2" })
        {
            using var seen = scratch.As(person);
            await seen.GetAsync("/api/v1/approvals", cancellationToken);
        }

        var run = await scratch.Run(asker, "rb-verify-gated", ticket, cancellationToken);
        await scratch.Until(run, cancellationToken, "waiting_for_approval");
        return run;
    }

    private static async Task<ApiClient> Agent(
        ScratchInstallation scratch,
        string name,
        ImmutableArray<string> runbooks,
        CancellationToken cancellationToken
    )
    {
        using var admin = scratch.As("admin");
        await admin.PutAsync("/api/v1/accounts/" + name, json =>
        {
            json.WriteString("kind", "agent");
            json.WriteStartArray("runbooks");
            foreach (var runbook in runbooks) json.WriteStringValue(runbook);
            json.WriteEndArray();
        }, cancellationToken);
        var token = await admin.PostAsync($"/api/v1/accounts/{name}/tokens", static _ => { }, null, cancellationToken);
        return scratch.As(token.Text("secret"));
    }

    private static Task<JsonElement> Decide(ApiClient person, long run, CancellationToken cancellationToken, string? digest = null) =>
        person.PostAsync($"/api/v1/executions/{run}/approve", json =>
        {
            json.WriteNumber("step_number", 1);
            json.WriteBoolean("approved", true);
            if (digest is not null) json.WriteString("digest", digest);
        }, null, cancellationToken);

    // Requires the specific error code. Other failures, such as an unreachable API, do not prove that the safeguard works.
    private static async Task<string> Refused<T>(string code, Func<Task<T>> act)
    {
        try
        {
            await act();
        }
        catch (CliFailureException e)
        {
            var why = e.Message.Split('\n')[0];
            return why.StartsWith(code + ":", StringComparison.Ordinal) ? why : throw new NotStoppedException(
                $"the request failed for an unexpected reason: {why}");
        }

        throw new NotStoppedException("the request succeeded");
    }
}
