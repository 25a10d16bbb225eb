using System.Net;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The API's refusals (problem+json) as one clear message: code, what is wrong, where, and what to do.</summary>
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
        // The detail of a document with one problem is that problem.
        var codes = problem.Items("problems").Select(p => p.Text("code") is { Length: > 0 } known ? $" [{known}]" : "").ToList();
        if (places is [var only] && detail.EndsWith(only, StringComparison.Ordinal)) text.Append(codes[0]);
        else foreach (var (place, known) in places.Zip(codes)) text.Append("\n  ").Append(place).Append(known);
        if (problem.At("errors") is { ValueKind: JsonValueKind.Object } errors)
        {
            // Those of a document stand above already, with their places.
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

    // The API away or without its database, a proxy that finds it away, or the same request on its way already.
    private static bool HasNoVerdict(HttpStatusCode status, string code) =>
        status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
        || code == "idempotency_in_progress";

    private static string? Advice(HttpStatusCode status, string code, JsonElement problem) =>
        code switch
        {
            "unauthorized" =>
                $"The token is missing, expired or from another instance. Set --token or CAVRA_TOKEN, or start `{ThisCommand.Name} up` and use --as "
                    + "NAME.",
            "forbidden" => "Use a token with the required role. In development, try --as operator, approver, admin or auditor.",
            "ticket_busy" => $"To see the ticket's active run: {ThisCommand.Name} run show {problem.Text("session_id")}",
            "runbook_not_derivable" => $"Specify a runbook: {ThisCommand.Name} run start RUNBOOK --ticket ... (see {ThisCommand.Name} runbook list)",
            "runbook_not_found" => $"To see the available runbooks: {ThisCommand.Name} runbook list",
            "self_approval" when problem.Text("detail").Contains("answer", StringComparison.Ordinal) => null,
            "self_approval" => "Someone other than the requester must approve or reject this step.",
            "no_question" => $"To see the open question and the command that answers it, run: {ThisCommand.Name} run show ID",
            "account_scope" or "account_budget_used" =>
                $"To see the account's limits, which an admin can change: {ThisCommand.Name} account show NAME",
            "person_required" => "Use your personal token instead of a service account token.",
            "too_many_tokens" =>
                $"List the tokens with {ThisCommand.Name} account show NAME, then revoke one with {ThisCommand.Name} account token revoke NAME "
                    + "TOKEN.",
            "already_decided" => $"Decided by {problem.Text("decided_by")} at {problem.Time("decided_at")}.",
            "approval_expired" => $"The approval expired and was replaced by {problem.Text("successor")}. To see it: {ThisCommand.Name} approvals",
            "not_awaiting_approval" => $"To see pending approvals: {ThisCommand.Name} approvals",
            "not_paused" => $"This action requires a paused run. To check the run's state: {ThisCommand.Name} run show ID",
            "rate_limited" or "unavailable" => "Try again in a few seconds.",
            "digest_mismatch" => $"The step has changed since you reviewed it. Review it with {ThisCommand.Name} run show ID, then try again.",
            // Other codes say themselves what is not there.
            "not_found" when status == HttpStatusCode.NotFound => "Check the ID, and that your token belongs to the right tenant.",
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
