using System.Net;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Converts an API error response (<c>application/problem+json</c>) to an exception whose message has the error code, details and
/// locations.
/// </summary>
internal static class ApiErrorTranslator
{
    private const string TokenRejectionPrefix = "The token was rejected: ";

    internal static CliFailureException ToException(HttpStatusCode status, byte[] body)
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
        if (code == ApiError.AlreadyDecided)
            text.Append("\n  Decided by ").Append(problem.GetText("decided_by")).Append(" at ").Append(problem.GetLocalTimeText("decided_at")).Append('.');
        // A trace ID helps only to find a server-side failure in the logs.
        if ((int)status >= 500 && problem.GetText("trace_id") is { Length: > 0 } trace) text.Append("\n  trace ").Append(trace);
        var copy = document?.RootElement.Clone() ?? default;
        return IsOutcomeUnknown(status, code)
            ? new UnknownOutcomeException(text.ToString()) { Problem = copy }
            : new CliFailureException(text.ToString()) { Code = code, Problem = copy };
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
