using System.Net;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Converts an API error response (<c>application/problem+json</c>) to an exception whose message has the error code, details, locations
/// and a hint.
/// </summary>
internal static class ApiErrorTranslator
{
    private const string TokenRejectionPrefix = "The token was rejected: ";

    /// <param name="target">The connection that the request used, which selects the hint for an authentication error.</param>
    internal static CliFailureException ToException(HttpStatusCode status, byte[] body, ApiConnectionSettings? target = null)
    {
        using var document = ParseJsonOrNull(body);
        var problem = document?.RootElement ?? default;
        var code = problem.GetText("code");
        var text = new StringBuilder(code.Length > 0 ? code : "http_" + (int)status);
        var detail = FirstNonEmpty(problem.GetText("detail"), problem.GetText("title"), status.ToString());
        text.Append(": ").Append(detail);
        foreach (var rule in problem.GetItems("rules"))
        {
            text.Append("\n  rule ").Append(rule.GetText("id"));
            if (!detail.Contains(rule.GetText("reason"), StringComparison.Ordinal)) text.Append(": ").Append(rule.GetText("reason"));
        }
        var diagnostics = problem.GetItems("problems").Select(FormatDiagnostic).ToList();
        // If a submitted document has only one problem, `detail` already contains it, so append only its code.
        var codes = problem.GetItems("problems").Select(p => p.GetText("code") is { Length: > 0 } problemCode ? $" [{problemCode}]" : "").ToList();
        if (diagnostics is [var only] && detail.EndsWith(only, StringComparison.Ordinal)) text.Append(codes[0]);
        else foreach (var (diagnostic, codeSuffix) in diagnostics.Zip(codes)) text.Append("\n  ").Append(diagnostic).Append(codeSuffix);
        if (problem.GetByPath("errors") is { ValueKind: JsonValueKind.Object } errors) AppendFieldErrors(text, errors);
        if (GetHint(status, code, problem, target is { IsDevelopment: true }) is { } hint) text.Append("\n  ").Append(hint);
        // A trace ID helps only to find a server-side failure in the logs.
        if ((int)status >= 500 && problem.GetText("trace_id") is { Length: > 0 } trace) text.Append("\n  trace ").Append(trace);
        return IsOutcomeUnknown(status, code)
            ? new UnknownOutcomeException(text.ToString())
            : new CliFailureException(text.ToString()) { Code = code, Problem = document?.RootElement.Clone() ?? default };
    }

    /// <summary>Returns why the server rejected a token, from the detail of a 401 response, or an empty string.</summary>
    internal static string GetTokenRejectionReason(JsonElement problem) =>
        problem.GetText("detail").Split(TokenRejectionPrefix, 2) is [_, var reason] ? reason : "";

    // Skips field errors that the detail or a line above already states, and names the steps that share an error on one line.
    private static void AppendFieldErrors(StringBuilder text, JsonElement errors)
    {
        var messageSoFar = text.ToString();
        var groups = errors.EnumerateObject().Where(field => !IsAlreadyStated(messageSoFar, field)).GroupBy(field => (
            Field: field.Name.StartsWith("steps.", StringComparison.Ordinal) ? null : field.Name,
            Error: ApiJsonExtensions.ToDisplayString(field.Value)));
        foreach (var group in groups)
        {
            var isRepeated = group.Key.Field is null && messageSoFar.Contains(group.Key.Error, StringComparison.Ordinal);
            text.Append("\n  ").AppendJoin(", ", group.Select(field => field.Name)).Append(": ").Append(isRepeated ? "same problem" : group.Key.Error);
        }
    }

    // The detail states a field error as "inputs.path: is required", "The input path is required." or "Step 2: No hosts are selected."
    private static bool IsAlreadyStated(string message, JsonProperty field)
    {
        var (name, error) = (field.Name[(field.Name.IndexOf('.', StringComparison.Ordinal) + 1)..], ApiJsonExtensions.ToDisplayString(field.Value));
        if (field.Name.Split('.') is ["steps", var step, _] && message.Contains($"Step {step}: {error}", StringComparison.Ordinal)) return true;
        return message.Contains($"{name}: {error}", StringComparison.Ordinal) || message.Contains($"{name} {error}", StringComparison.Ordinal);
    }

    private static string FormatDiagnostic(JsonElement problem)
    {
        var path = problem.GetText("path");
        return $"line {problem.GetText("line")}, column {problem.GetText("column")}: {(path.Length > 0 ? path + ": " : "")}{problem.GetText("message")}";
    }

    // The outcome is unknown if the API or its database is down, a proxy cannot reach the API, or the same request is already in progress.
    private static bool IsOutcomeUnknown(HttpStatusCode status, string code) =>
        status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
        || code == ApiError.IdempotencyInProgress;

    private static string? GetHint(HttpStatusCode status, string code, JsonElement problem, bool isDevelopment) =>
        code switch
        {
            _ when code == ApiError.Unauthorized => isDevelopment
                ? $"The development token has expired or is from another instance. Restart `{CliExecutable.Name} up`."
                : $"Run `{CliExecutable.Name} login`, or set CAVRA_TOKEN to a valid token for this server.",
            _ when code == ApiError.Forbidden => isDevelopment
                ? "To act as another test user, add --as operator, approver, admin or auditor."
                : $"To see your roles: {CliExecutable.Name} whoami",
            _ when code == ApiError.TicketBusy => $"To see the ticket's active run: {CliExecutable.Name} run show {problem.GetText("session_id")}",
            _ when code == ApiError.RunbookNotDerivable =>
                $"Specify a runbook: {CliExecutable.Name} run start RUNBOOK --ticket ... (see {CliExecutable.Name} runbook list)",
            _ when code == ApiError.RunbookNotFound => $"To see the available runbooks: {CliExecutable.Name} runbook list",
            _ when code == ApiError.SelfApproval && problem.GetText("detail").Contains("answer", StringComparison.Ordinal) => null,
            _ when code == ApiError.SelfApproval => "Someone other than the requester must approve or reject this step.",
            _ when code == ApiError.NoQuestion => $"To see the pending question and how to answer it, run: {CliExecutable.Name} run show ID",
            _ when ApiError.IsAnyOf(code, ApiError.AccountScope, ApiError.AccountBudgetUsed) =>
                $"To see the account's limits, which an admin can change: {CliExecutable.Name} account show NAME",
            _ when code == ApiError.PersonRequired => "Use your personal token instead of a service account token.",
            _ when code == ApiError.TooManyTokens =>
                $"List the tokens with {CliExecutable.Name} account show NAME, then revoke one with {CliExecutable.Name} account token revoke NAME "
                    + "TOKEN.",
            _ when code == ApiError.AlreadyDecided => $"Decided by {problem.GetText("decided_by")} at {problem.GetLocalTimeText("decided_at")}.",
            _ when code == ApiError.ApprovalExpired =>
                $"The approval expired and was replaced by {problem.GetText("successor")}. To see it: {CliExecutable.Name} approvals",
            _ when code == ApiError.NotAwaitingApproval => $"To see pending approvals: {CliExecutable.Name} approvals",
            _ when code == ApiError.NotPaused => $"This action requires a paused run. To check the run's state: {CliExecutable.Name} run show ID",
            _ when ApiError.IsAnyOf(code, ApiError.RateLimited, ApiError.Unavailable) => "Try again in a few seconds.",
            _ when code == ApiError.DigestMismatch =>
                $"The step has changed since you reviewed it. Review it with {CliExecutable.Name} run show ID, then try again.",
            // More specific not-found codes already identify the missing resource and need no hint.
            _ when code == ApiError.NotFound && status == HttpStatusCode.NotFound =>
                "Check that the ID is correct and that your token belongs to the right tenant.",
            _ => null,
        };

    private static string FirstNonEmpty(params string[] texts) => texts.First(t => t.Length > 0);

    private static JsonDocument? ParseJsonOrNull(byte[] body)
    {
        try
        {
            return JsonDocument.Parse(body);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
