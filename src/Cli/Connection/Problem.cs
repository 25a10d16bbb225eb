using System.Net;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Converts an API error response (<c>application/problem+json</c>) to an exception whose message has the error code, details, locations
/// and a hint.
/// </summary>
internal static class Problem
{
    internal static CliFailureException From(HttpStatusCode status, byte[] body)
    {
        using var document = Parse(body);
        var problem = document?.RootElement ?? default;
        var code = problem.Text("code");
        var text = new StringBuilder(code.Length > 0 ? code : "http_" + (int)status);
        var detail = FirstOf(problem.Text("detail"), problem.Text("title"), status.ToString());
        text.Append(": ").Append(detail);
        foreach (var rule in problem.Items("rules")) text.Append("\n  rule ").Append(rule.Text("id")).Append(": ").Append(rule.Text("reason"));
        var places = problem.Items("problems").Select(Place).ToList();
        // If a submitted document has only one problem, `detail` already contains it, so append only its code.
        var codes = problem.Items("problems").Select(p => p.Text("code") is { Length: > 0 } known ? $" [{known}]" : "").ToList();
        if (places is [var only] && detail.EndsWith(only, StringComparison.Ordinal)) text.Append(codes[0]);
        else foreach (var (place, known) in places.Zip(codes)) text.Append("\n  ").Append(place).Append(known);
        if (problem.At("errors") is { ValueKind: JsonValueKind.Object } errors)
        {
            // Skip field errors that were already listed above with their line and column.
            var said = text.ToString();
            foreach (var error in errors.EnumerateObject().Select(field => $"{field.Name}: {JsonRead.Shown(field.Value)}"))
                if (!said.Contains(error, StringComparison.Ordinal)) text.Append("\n  ").Append(error);
        }
        if (Advice(status, code, problem) is { } advice) text.Append("\n  ").Append(advice);
        if (problem.Text("trace_id") is { Length: > 0 } trace) text.Append("\n  trace ").Append(trace);
        return HasNoVerdict(status, code) ? new NoVerdictException(text.ToString()) : new CliFailureException(text.ToString()) { Code = code };
    }

    private static string Place(JsonElement problem)
    {
        var path = problem.Text("path");
        return $"line {problem.Text("line")}, column {problem.Text("column")}: {(path.Length > 0 ? path + ": " : "")}{problem.Text("message")}";
    }

    // The outcome is unknown if the API or its database is down, a proxy cannot reach the API, or the same request is already in progress.
    private static bool HasNoVerdict(HttpStatusCode status, string code) =>
        status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
        || code == ApiError.IdempotencyInProgress;

    private static string? Advice(HttpStatusCode status, string code, JsonElement problem) =>
        code switch
        {
            _ when code == ApiError.Unauthorized =>
                $"The token is missing, expired or from another instance. Set --token or CAVRA_TOKEN, or start `{ThisCommand.Name} up` and use --as "
                    + "NAME.",
            _ when code == ApiError.Forbidden =>
                "Use a token with the required role. In development, try --as operator, approver, admin or auditor.",
            _ when code == ApiError.TicketBusy => $"To see the ticket's active run: {ThisCommand.Name} run show {problem.Text("session_id")}",
            _ when code == ApiError.RunbookNotDerivable =>
                $"Specify a runbook: {ThisCommand.Name} run start RUNBOOK --ticket ... (see {ThisCommand.Name} runbook list)",
            _ when code == ApiError.RunbookNotFound => $"To see the available runbooks: {ThisCommand.Name} runbook list",
            _ when code == ApiError.SelfApproval && problem.Text("detail").Contains("answer", StringComparison.Ordinal) => null,
            _ when code == ApiError.SelfApproval => "Someone other than the requester must approve or reject this step.",
            _ when code == ApiError.NoQuestion => $"To see the open question and the command that answers it, run: {ThisCommand.Name} run show ID",
            _ when ApiError.IsAnyOf(code, ApiError.AccountScope, ApiError.AccountBudgetUsed) =>
                $"To see the account's limits, which an admin can change: {ThisCommand.Name} account show NAME",
            _ when code == ApiError.PersonRequired => "Use your personal token instead of a service account token.",
            _ when code == ApiError.TooManyTokens =>
                $"List the tokens with {ThisCommand.Name} account show NAME, then revoke one with {ThisCommand.Name} account token revoke NAME "
                    + "TOKEN.",
            _ when code == ApiError.AlreadyDecided => $"Decided by {problem.Text("decided_by")} at {problem.Time("decided_at")}.",
            _ when code == ApiError.ApprovalExpired =>
                $"The approval expired and was replaced by {problem.Text("successor")}. To see it: {ThisCommand.Name} approvals",
            _ when code == ApiError.NotAwaitingApproval => $"To see pending approvals: {ThisCommand.Name} approvals",
            _ when code == ApiError.NotPaused => $"This action requires a paused run. To check the run's state: {ThisCommand.Name} run show ID",
            _ when ApiError.IsAnyOf(code, ApiError.RateLimited, ApiError.Unavailable) => "Try again in a few seconds.",
            _ when code == ApiError.DigestMismatch =>
                $"The step has changed since you reviewed it. Review it with {ThisCommand.Name} run show ID, then try again.",
            // More specific not-found codes already identify the missing resource and need no hint.
            _ when code == ApiError.NotFound && status == HttpStatusCode.NotFound =>
                "Check the ID, and that your token belongs to the right tenant.",
            _ => null,
        };

    private static string FirstOf(params string[] texts) => texts.First(t => t.Length > 0);

    private static JsonDocument? Parse(byte[] body)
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
