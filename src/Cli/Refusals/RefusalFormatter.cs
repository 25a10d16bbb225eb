using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.People;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Refusals;

/// <summary>Rewrites a refusal for a CLI user: options in place of request fields, and commands in place of the server's general advice.</summary>
internal static class RefusalFormatter
{
    /// <summary>The options whose names do not follow from their request field.</summary>
    private static readonly Dictionary<string, string> OptionsByField = new(StringComparer.Ordinal)
    {
        ["ticket_id"] = "--ticket",
        ["runbook_id"] = "--runbook",
        ["environment_profile"] = "--profile",
        ["validation_mode"] = "--mode",
        ["time_zone"] = "--zone",
        ["labels"] = "--label",
        ["host_keys"] = "--host-key",
        ["inputs"] = "--input",
    };

    /// <summary>Returns the failure with its next steps, or null if there are none.</summary>
    internal static async Task<CliFailureException?> AddNextStepsAsync(ApiCommandContext call, CliFailureException failure)
    {
        var code = failure.Code ?? RefusedCommand.NullIfEmpty(failure.Details.Code);
        var refused = new RefusedCommand(call, failure.Details)
        {
            MissingOption = failure.MissingOption,
            CanAcceptAlone = code == ApiError.SecondAdminRequired && await SinglePersonDetector.IsActiveAsync(call),
        };
        NextStep[] steps = code == ApiError.RunbookNotFound && await TypoSuggester.SuggestRunbookAsync(call) is { } meant
            && refused.Correct(refused.Runbook ?? "", meant) is { } corrected
            ? [corrected]
            : NextStepCatalog.FindSteps(code, refused);
        if (steps.Length == 0) return null;
        var message = UseOptionNames(PhraseFallback.RemoveAdvice(failure.Message), refused);
        return new(message + FormatSteps(steps), failure.ExitCode) { Code = failure.Code, Details = failure.Details };
    }

    /// <summary>Prints the next steps for the first problem that keeps a previewed run from starting.</summary>
    /// <param name="file">The file that was previewed, if the runbook is not a saved one.</param>
    internal static void PrintNextSteps(ApiCommandContext call, PreviewSheet preview, string? file = null)
    {
        var problem = preview.Problems is [var first, ..] ? new Problem(first.Json) : Problem.Empty;
        var refused = new RefusedCommand(call, problem) { Preview = preview, File = file };
        if (NextStepCatalog.FindSteps(problem.Code, refused) is [_, ..] steps)
            call.Context.Error.WriteLine(TerminalTextEscaper.EscapeMultiline(FormatSteps(steps)[1..]));
    }

    /// <summary>Returns whether a problem is about a program that the allow-list lacks.</summary>
    internal static bool HasUnlistedProgram(ApiModel problem) =>
        new Problem(problem.Json).Rules.Any(rule => rule.Id == PolicyEvaluator.AllowListRule);

    // Each command has a line of its own and is never wrapped, so that it can be copied.
    internal static string FormatSteps(NextStep[] steps) => string.Concat(steps.Select(step => $"\n  {step.Purpose}:\n    {step.Command}"));

    private static string UseOptionNames(string message, RefusedCommand refused)
    {
        if (refused is { Path: "do", Arguments.Count: > 0 })
            message = PhraseFallback.ReplaceStepFields(message);
        // In other errors, such a word is a field of a runbook, a policy or another file.
        if (refused.Problem.Code != ApiError.ValidationFailed || refused.Problem.Problems.Count > 0) return message;
        return FieldRegex.Replace(PhraseFallback.RemoveErrorsHint(message), match =>
        {
            var field = match.Groups["field"].Value;
            var isRejectedValue = match.Value[0] == '\'' && refused.HasValue(field);
            var name = OptionsByField.GetValueOrDefault(field) ?? "--" + field.Replace('_', '-');
            return !isRejectedValue && refused.FindOption(name) is not null ? name : match.Value;
        });
    }

    // A field name before its error, or in quotes.
    private static BoundedRegex FieldRegex => field ??= new(
        @"(?<=^validation_failed: |\n  )(?<field>[a-z_]+)(?=: )|'(?<field>[a-z_]+)'", RegexOptions.ExplicitCapture);
}
