using System.Net;
using Cavra.Actors.Cli.Doctor;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Converts an API error response (<c>application/problem+json</c>) to an exception whose message has the error code, details and
/// locations.
/// </summary>
internal static class ApiErrorTranslator
{
    internal const string ProxyLimitCode = "http_413";

    internal static CliFailureException ToException(HttpStatusCode status, byte[] body) =>
        ToException(ApiProblemException.FromResponse(status, body));

    internal static string FormatAdvice(string ruleId) => ruleId == "privilege.escalation" ? " (on a host, use: sudo -u USER COMMAND)" : "";

    internal static CliFailureException ToException(ApiProblemException error)
    {
        var problem = error.Problem;
        if (problem.Code.Length == 0 && error.Status == HttpStatusCode.RequestEntityTooLarge)
            return new($"{ProxyLimitCode}: a proxy refused this request as too large. For nginx, ask an admin to raise client_max_body_size.")
            {
                Code = ProxyLimitCode,
                Details = problem,
            };
        var text = new StringBuilder(problem.Code.Length > 0 ? problem.Code : "http_" + (int)error.Status);
        var detail = FirstNonEmpty(problem.Detail, problem.Title, error.Status.ToString());
        text.Append(": ").Append(detail);
        foreach (var rule in problem.Rules)
        {
            text.Append("\n  rule ").Append(rule.Id);
            if (!detail.Contains(rule.Reason, StringComparison.Ordinal)) text.Append(": ").Append(rule.Reason);
            text.Append(FormatAdvice(rule.Id));
        }
        // If a submitted document has only one problem, `detail` already contains it, so append only its code.
        if (problem.Problems is [var only] && detail.EndsWith(FormatDiagnostic(only), StringComparison.Ordinal)) text.Append(FormatCode(only));
        else foreach (var item in problem.Problems) text.Append("\n  ").Append(FormatDiagnostic(item)).Append(FormatCode(item));
        AppendFieldErrors(text, problem);
        if (problem.Code == ApiError.AlreadyDecided)
            text.Append("\n  Decided by ").Append(problem.DecidedBy).Append(" at ").Append(problem.DecidedAt.ToLocalTimeText()).Append('.');
        if (problem.Code.Length == 0 && (int)error.Status is >= 502 and <= 504) text.Append(OutageGuide.Hint);
        // A trace ID helps only to find a server-side failure in the logs.
        if ((int)error.Status >= 500 && problem.TraceId.Length > 0) text.Append("\n  trace ").Append(problem.TraceId);
        return error.IsOutcomeUnknown
            ? new UnknownOutcomeException(text.ToString()) { Details = problem }
            : new CliFailureException(text.ToString()) { Code = problem.Code, Details = problem };
    }

    /// <summary>Returns why the server rejected a token, or an empty string.</summary>
    internal static string GetTokenRejectionReason(Problem problem) => problem.ReadCause().Reason ?? "";

    // Skips field errors that the detail or a line above already states, and names the steps that share an error on one line.
    private static void AppendFieldErrors(StringBuilder text, Problem problem)
    {
        var messageSoFar = text.ToString();
        var groups = problem.Errors.Where(field => !PhraseFallback.StatesFieldError(messageSoFar, field.Key, field.Value.ToText())).GroupBy(field => (
            Field: field.Key.StartsWith("steps.", StringComparison.Ordinal) ? null : field.Key,
            Error: field.Value.ToText()));
        foreach (var group in groups)
        {
            var isRepeated = group.Key.Field is null && messageSoFar.Contains(group.Key.Error, StringComparison.Ordinal);
            text.Append("\n  ").AppendJoin(", ", group.Select(field => field.Key)).Append(": ").Append(isRepeated ? "same problem" : group.Key.Error);
        }
    }

    private static string FormatDiagnostic(RunbookProblem problem) =>
        $"line {problem.Line}, column {problem.Column}: {(problem.Path.Length > 0 ? problem.Path + ": " : "")}{problem.Message}";

    private static string FormatCode(RunbookProblem problem) => problem.Code.Length > 0 ? $" [{problem.Code}]" : "";

    private static string FirstNonEmpty(params string[] texts) => texts.First(t => t.Length > 0);
}
