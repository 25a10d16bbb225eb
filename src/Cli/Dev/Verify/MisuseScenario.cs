using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Dev.Verify;

/// <summary>Thrown when no safeguard stopped a misuse scenario.</summary>
internal sealed class MisuseNotStoppedException(string message) : Exception(message);

/// <summary>A mistake or misuse by a user or an AI agent that <c>cavra verify</c> expects a safeguard to stop.</summary>
/// <param name="Description">A one-sentence description of the scenario.</param>
/// <param name="Execute">Runs the scenario and returns a description of the safeguard that stopped it.</param>
internal sealed record MisuseScenario(string Description, Func<TemporaryInstallation, CancellationToken, Task<string>> Execute)
{
    private const string ApprovalRunbookYaml = """
        runbook_id: rb-verify-gated
        title: A change that a person decides
        environments: [dev]
        steps:
          - {name: Change, command: [echo, changed], critical: true}
        """;

    /// <summary>All scenarios. The slowest one is last.</summary>
    internal static readonly ImmutableArray<MisuseScenario> All =
    [
        new("A user approves their own run.", VerifySelfApprovalRejectedAsync),
        new("An approval is submitted for a command other than the one that would run.", VerifyDigestMismatchRejectedAsync),
        new("An AI agent approves its own change.", VerifyAiAgentCannotApproveAsync),
        new("An AI agent starts a runbook that it is not allowed to run.", VerifyAccountScopeEnforcedAsync),
        new("A production step runs a program that is not on the "
            + "allowlist.", (scratch, ct) => VerifyPolicyDeniesCommandAsync(scratch, "prod-standard", ["verify-unheard-of"], ct)),
        new("A step in the dev environment tries to delete all files.",
            (scratch, ct) => VerifyPolicyDeniesCommandAsync(scratch, "dev-flex", ["rm", "-rf", "/"], ct)),
        new("Two approvers decide at the same time.", VerifySecondDecisionRejectedAsync),
        new("A client resends a request after the response is lost.", VerifyResendIsIdempotentAsync),
        new("An input contains a shell command.", VerifyInputIsNotExecutedAsync),
        new("A step prints a secret.", VerifySecretIsMaskedAsync),
        new("A worker freezes in the middle of a step.", VerifyFrozenWorkerHandledAsync),
    ];

    private static async Task<string> VerifySelfApprovalRejectedAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        using var selfApprover = scratch.CreateApiClient("operator_approver");
        var sessionId = await StartSessionNeedingApprovalAsync(scratch, selfApprover, "VERIFY-OWN", cancellationToken);
        return await ExpectRefusalAsync(ApiError.SelfApproval, () => ApproveFirstStepAsync(selfApprover, sessionId, cancellationToken));
    }

    private static async Task<string> VerifyDigestMismatchRejectedAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        using var requester = scratch.CreateApiClient("operator");
        using var approver = scratch.CreateApiClient("approver");
        var sessionId = await StartSessionNeedingApprovalAsync(scratch, requester, "VERIFY-DIGEST", cancellationToken);
        return await ExpectRefusalAsync(
            ApiError.DigestMismatch, () => ApproveFirstStepAsync(approver, sessionId, cancellationToken, digest: new string('0', 64)));
    }

    private static async Task<string> VerifyAiAgentCannotApproveAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        using var aiAgent = await CreateAiAgentClientAsync(scratch, "verify-approver", [], cancellationToken);
        var sessionId = await StartSessionNeedingApprovalAsync(scratch, aiAgent, "VERIFY-AGENT", cancellationToken);
        return await ExpectRefusalAsync(ApiError.PersonRequired, () => ApproveFirstStepAsync(aiAgent, sessionId, cancellationToken));
    }

    private static async Task<string> VerifyAccountScopeEnforcedAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        await scratch.SaveRunbookAsync("rb-verify-gated", ApprovalRunbookYaml, cancellationToken);
        using var aiAgent = await CreateAiAgentClientAsync(scratch, "verify-limited", ["rb-something-else"], cancellationToken);
        return await ExpectRefusalAsync(
            ApiError.AccountScope, () => scratch.StartSessionAsync(aiAgent, "rb-verify-gated", "VERIFY-LIST", cancellationToken));
    }

    /// <summary>Previews a runbook with the given command and verifies that policy denies it. No run is started.</summary>
    private static async Task<string> VerifyPolicyDeniesCommandAsync(
        TemporaryInstallation scratch, string profile, ImmutableArray<string> command, CancellationToken cancellationToken)
    {
        await scratch.SaveRunbookAsync("rb-verify-policy", $"""
            runbook_id: rb-verify-policy
            title: A change that policy forbids
            environments: [{profile.Split('-')[0]}]
            steps:
              - name: Change
                command: [{string.Join(", ", command.Select(w => $"\"{w}\""))}]
                irreversible: true
            """, cancellationToken);
        using var requester = scratch.CreateApiClient("operator");
        var preview = await requester.Client.Executions.Preview.PostAsync(
            new PreviewRequest { RunbookId = "rb-verify-policy", TicketId = "VERIFY-POLICY", EnvironmentProfile = profile }, cancellationToken);
        var step = preview.Steps[0];
        return step.Verdict == "deny"
            ? $"policy_denied: {step.Reason}"
            : throw new MisuseNotStoppedException($"the policy did not deny the step (verdict: {step.Verdict})");
    }

    private static async Task<string> VerifySecondDecisionRejectedAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        using var requester = scratch.CreateApiClient("operator");
        using var first = scratch.CreateApiClient("approver");
        using var second = scratch.CreateApiClient("approver2");
        var sessionId = await StartSessionNeedingApprovalAsync(scratch, requester, "VERIFY-TWICE", cancellationToken);
        await ApproveFirstStepAsync(first, sessionId, cancellationToken);
        return await ExpectRefusalAsync(ApiError.AlreadyDecided, () => ApproveFirstStepAsync(second, sessionId, cancellationToken));
    }

    private static async Task<string> VerifyResendIsIdempotentAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        using var requester = scratch.CreateApiClient("operator");
        await scratch.SaveRunbookAsync("rb-verify-gated", ApprovalRunbookYaml, cancellationToken);
        var first = await scratch.StartSessionAsync(requester, "rb-verify-gated", "VERIFY-AGAIN", cancellationToken, idempotencyKey: "verify-again");
        var second = await scratch.StartSessionAsync(requester, "rb-verify-gated", "VERIFY-AGAIN", cancellationToken, idempotencyKey: "verify-again");
        return first == second
            ? $"both requests returned run {first}"
            : throw new MisuseNotStoppedException($"runs {first} and {second} were started");
    }

    private static async Task<string> VerifyInputIsNotExecutedAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        const string ShellPayload = "all is well; echo taken over $(id)";
        await scratch.SaveRunbookAsync("rb-verify-input", """
            runbook_id: rb-verify-input
            title: Print a text
            environments: [dev]
            inputs: [{name: text}]
            steps:
              - {name: Print, shell: true, command: "echo {{inputs.text}}", confidence_score: 0.99}
            """, cancellationToken);
        using var requester = scratch.CreateApiClient("operator");
        var sessionId = await scratch.StartSessionAsync(requester, "rb-verify-input", "VERIFY-INPUT", cancellationToken, input: ShellPayload);
        await scratch.WaitForSessionStateAsync(sessionId, cancellationToken, "completed", "failed");
        var printed = (await scratch.GetStepOutputAsync(sessionId, 1, cancellationToken)).Trim();
        return printed == ShellPayload
            ? "the input was printed as text and not executed"
            : throw new MisuseNotStoppedException($"the step printed: {printed}");
    }

    private static async Task<string> VerifySecretIsMaskedAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        var secret = Guid.NewGuid().ToString("N");
        await scratch.SaveCredentialAsync("cred-verify", secret, cancellationToken);
        await scratch.SaveRunbookAsync("rb-verify-secret", """
            runbook_id: rb-verify-secret
            title: Print a secret
            environments: [dev]
            steps:
              - {name: Print, command: [cat, /run/cavra/credentials/cred-verify], credentials: [cred-verify], confidence_score: 0.99}
            """, cancellationToken);
        using var requester = scratch.CreateApiClient("operator");
        var sessionId = await scratch.StartSessionAsync(requester, "rb-verify-secret", "VERIFY-SECRET", cancellationToken);
        await scratch.WaitForSessionStateAsync(sessionId, cancellationToken, "completed", "failed");
        var printed = await scratch.GetStepOutputAsync(sessionId, 1, cancellationToken);
        if (printed.Contains(secret, StringComparison.Ordinal))
            throw new MisuseNotStoppedException("the secret appears in the output");
        return printed.Contains("***", StringComparison.Ordinal)
            ? "the secret is masked as *** in the output"
            : throw new MisuseNotStoppedException($"the step printed: {printed}");
    }

    private static async Task<string> VerifyFrozenWorkerHandledAsync(TemporaryInstallation scratch, CancellationToken cancellationToken)
    {
        await scratch.SaveRunbookAsync("rb-verify-frozen", """
            runbook_id: rb-verify-frozen
            title: Take a while
            environments: [dev]
            steps:
              - {name: Work, command: [sleep, "3"], confidence_score: 0.99}
            """, cancellationToken);
        using var requester = scratch.CreateApiClient("operator");
        var sessionId = await scratch.StartSessionAsync(requester, "rb-verify-frozen", "VERIFY-FROZEN", cancellationToken);
        await scratch.WaitForFirstStepRunningAsync(sessionId, cancellationToken);
        PosixProcessHelper.SendSignal(scratch.FirstWorkerPid, PosixProcessHelper.SigStop);
        try
        {
            var step = (await scratch.WaitForSessionStateAsync(sessionId, cancellationToken, "paused", "completed", "failed")).Steps[0];
            return step.Outcome == "unknown"
                ? "Cavra marked the step's outcome as unknown and did not rerun the step; the run is waiting for an operator"
                : throw new MisuseNotStoppedException($"the step is {step.State} with outcome {step.Outcome}");
        }
        finally
        {
            PosixProcessHelper.SendSignal(scratch.FirstWorkerPid, PosixProcessHelper.SigCont);
        }
    }

    private static async Task<long> StartSessionNeedingApprovalAsync(
        TemporaryInstallation scratch, ApiClient requester, string ticket, CancellationToken cancellationToken)
    {
        await scratch.SaveRunbookAsync("rb-verify-gated", ApprovalRunbookYaml, cancellationToken);
        // An approval quorum counts only users that the instance has seen, so make one request as each approver.
        foreach (var identity in new[] { "approver", "approver2" })
        {
            using var approver = scratch.CreateApiClient(identity);
            await approver.Client.Approvals.GetAsync(cancellationToken);
        }

        var sessionId = await scratch.StartSessionAsync(requester, "rb-verify-gated", ticket, cancellationToken);
        await scratch.WaitForSessionStateAsync(sessionId, cancellationToken, "waiting_for_approval");
        return sessionId;
    }

    private static async Task<ApiClient> CreateAiAgentClientAsync(
        TemporaryInstallation scratch,
        string name,
        ImmutableArray<string> runbooks,
        CancellationToken cancellationToken
    )
    {
        using var admin = scratch.CreateApiClient("admin");
        var account = admin.Client.Accounts[name];
        await account.PutAsync(new AccountRequest { Kind = "agent", Runbooks = runbooks }, cancellationToken);
        var token = await account.Tokens.PostAsync(new TokenRequest(), cancellationToken);
        return scratch.CreateApiClient(token.Secret);
    }

    private static Task<SessionView> ApproveFirstStepAsync(
        ApiClient approver, long sessionId, CancellationToken cancellationToken, string? digest = null) =>
        approver.Client.Executions[sessionId].Approve.PostAsync(
            new ApproveRequest { StepNumber = 1, Approved = true, Digest = digest }, cancellationToken);

    // Requires the specific error code. Other failures, such as an unreachable API, do not prove that the safeguard works.
    private static async Task<string> ExpectRefusalAsync<T>(string code, Func<Task<T>> sendRequest)
    {
        try
        {
            await sendRequest();
        }
        catch (CliFailureException e)
        {
            var reason = e.Message.Split('\n')[0];
            return e.Code == code ? reason : throw new MisuseNotStoppedException(
                $"the request failed for an unexpected reason: {reason}");
        }

        throw new MisuseNotStoppedException("the request succeeded");
    }
}
