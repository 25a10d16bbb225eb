using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tokens;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Policy;

/// <summary>Implements <c>cavra policy try</c>, which simulates a policy file against past runs.</summary>
internal static class PolicyTryCommand
{
    internal static readonly TimeSpan DefaultPeriod = TimeSpan.FromDays(90);

    internal static Command Create(CliContext context)
    {
        var file = new Argument<string?>("FILE") { Description = "Policy file", Arity = ArgumentArity.ZeroOrOne };
        var preset = new Option<string?>("--preset") { Description = "Try the active policy with this preset: team or strict", HelpName = "NAME" };
        preset.AcceptOnlyFromAmong(PolicyPresetCommand.Names);
        var since = new Option<TimeSpan>("--since")
        {
            Description = "Period of run history to evaluate, such as 90d for the last 90 days",
            HelpName = "DURATION",
            DefaultValueFactory = _ => DefaultPeriod,
            CustomParser = result =>
            {
                if (CliDurationParser.TryParse(result.Tokens[0].Value, out var duration) && duration > TimeSpan.Zero)
                    return duration;
                result.AddError($"'{result.Tokens[0].Value}' is not a valid duration. Use a value such as 90d or 12h.");
                return default;
            },
        };
        return new Command(
            "try",
            "Compare the decisions that a policy file or preset and the active policy would make for past runs") { file, preset, since }
            .WithApiHandler(context, "admin", async call =>
            {
                var text = (call.GetValue(file), call.GetValue(preset)) switch
                {
                    ({ } path, null) => await PolicyCommands.ReadTextFileAsync(context, path, call.CancellationToken),
                    (null, { } name) => await PolicyPresetCommand.GetSwitchedPolicyAsync(call, name),
                    _ => throw new CliFailureException("pass either a policy file or --preset team|strict", ExitCodes.Usage),
                };
                return await SimulatePolicyAsync(call, text, context.Time.GetUtcNow() - call.GetValue(since));
            });
    }

    internal static async Task<int> SimulatePolicyAsync(ApiCommandContext call, string text, DateTimeOffset startTime)
    {
        var since = WireTimeFormatter.FormatTimestamp(startTime);
        var report = await call.Client.Policy.Trials.PostAsync(new PolicyTrial { Data = text, Since = since }, call.CancellationToken);
        if (call.Printer.TryPrintJson(report)) return ExitCodes.Ok;
        var check = await call.Client.Policy.Check.PostAsync(new PolicyText { Data = text }, call.CancellationToken);
        call.Printer.PrintLine($"{report.Runs} runs since {report.Since.ToLocalTimeText()}"
            + (report.Complete ? "" : " (only the oldest runs that you can view were evaluated)")
            + (report.Unknown == 0 ? "" : $"; {report.Unknown} could not be evaluated because data is missing"));
        call.Printer.PrintTable(
            report.Changes,
            "no runs would be affected",
            new("RUNS", c => c.Runs.ToText()),
            new("WOULD", FormatEffect),
            new("RULE", c => c.Rule),
            new("EXAMPLES", c => string.Join(", ", c.Examples.Select(e => $"{e.TicketId} (run {e.SessionId})"))));
        foreach (var warning in check.Doubts)
            call.Printer.PrintLine($"warning: line {warning.Line}: {warning.Message}");
        foreach (var condition in report.Doubtful) call.Printer.PrintLine(FormatConditionWarning(condition));
        return ExitCodes.Ok;
    }

    private static string FormatConditionWarning(PolicyTrialCondition condition) =>
        $"warning: the condition of {condition.Requirement} matched {(condition.Held == 0 ? "none" : "all")} of "
            + $"{condition.Runs} runs";

    private static string FormatEffect(PolicyTrialChange change) => change.Effect switch
    {
        "denied" => "be denied",
        "allowed" => "be allowed",
        "one_approval" => "ask for approval only once",
        "more_approvals" => "ask for approval at each step",
        "nobody" => "no longer require approval",
        _ => $"require approval from {change.People} {(change.People == 1 ? "person" : "people")}",
    };
}
