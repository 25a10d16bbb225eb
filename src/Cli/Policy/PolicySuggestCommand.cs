using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Policy;

/// <summary>Implements <c>cavra policy suggest</c>, which prints the policy entries that a runbook needs and can propose them.</summary>
internal sealed class PolicySuggestCommand(CliContext context)
{
    private readonly Argument<string> _runbook = new("RUNBOOK") { Description = "Runbook ID, or the path of a runbook file" };
    private readonly Option<string> _profile = new("--profile", "-p") { Description = "Environment profile", HelpName = "PROFILE", Required = true };
    private readonly Option<string[]> _input = new("--input", "-i") { Description = "Runbook input (repeatable)", HelpName = "NAME=VALUE" };
    private readonly Option<bool> _propose = new("--propose") { Description = "Submit the suggested rules as a policy proposal, which another admin must accept" };
    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Reason for the policy change (used with --propose)", HelpName = "TEXT" };

    private readonly Option<string[]> _readOnly = new("--read-only")
    {
        Description = "In the suggested rules, treat commands as read-only if they start with this prefix, such as 'ceph status' (repeatable)",
        HelpName = "WORDS",
    };

    internal static Command Create(CliContext context)
    {
        var suggest = new PolicySuggestCommand(context);
        suggest._profile.AcceptOnlyFromAmong("prod-critical", "prod-standard", "staging-standard", "dev-flex");
        return new Command("suggest", "Suggest the minimal policy rules needed to allow a runbook's commands\n"
            + "Exit codes: 0 (success), 1 (adding policy rules cannot fix a problem, or a rule leaves an argument open), 2 (usage error).")
        {
            suggest._runbook, suggest._profile, suggest._input, suggest._readOnly, suggest._propose, suggest._reason,
        }.WithApiHandler(context, "admin", suggest.RunAsync);
    }

    private async Task<int> RunAsync(ApiCommandContext call)
    {
        var suggestion = await RequestSuggestionAsync(call);
        var problems = suggestion.GetItems("problems").Select(ApiJsonExtensions.ToDisplayString).ToList();
        var hasAddition = suggestion.GetText("addition").Length > 0;
        var shouldPropose = hasAddition && call.GetValue(_propose);
        // With --propose, the JSON output is the proposal.
        if (!call.Printer.IsJson && hasAddition)
            call.Printer.WriteLines(suggestion.GetText("addition"));
        else if (!shouldPropose && !call.Printer.TryPrintJson(suggestion))
            call.Printer.PrintStatus(problems.Count == 0 ? "the active policy already allows every command" : "adding policy rules cannot fix these problems");
        foreach (var use in suggestion.GetItems("also_allows"))
            call.Printer.PrintStatus("also allows: " + ApiJsonExtensions.ToDisplayString(use));
        foreach (var problem in problems)
            call.Printer.PrintStatus("problem: " + problem);
        if (shouldPropose)
            await PolicyProposalCommands.ProposePolicyAsync(call, suggestion.GetProperty("data").GetString()!,
                call.GetValue(_reason) ?? $"Allow the commands of {suggestion.GetText("runbook_id")} in {call.GetValue(_profile)}");
        return problems.Count == 0 ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private async Task<JsonElement> RequestSuggestionAsync(ApiCommandContext call)
    {
        var runbook = call.GetValue(_runbook)!;
        var isFile = !runbook.StartsWith("rb-", StringComparison.Ordinal) || File.Exists(Path.GetFullPath(runbook, context.CurrentDirectory));
        var draft = isFile ? await PolicyCommands.ReadTextFileAsync(context, runbook, call.CancellationToken) : null;
        var inputs = await InputArgumentParser.ResolveInputsAsync(call, isFile ? null : runbook, call.GetValue(_input) ?? []);
        return await call.Api.PostAsync("/api/v1/policy/suggest", json =>
        {
            json.WriteString(isFile ? "draft" : "runbook_id", draft ?? runbook);
            json.WriteString("environment_profile", call.GetValue(_profile));
            json.WriteStartArray("read_only");
            foreach (var words in call.GetValue(_readOnly) ?? [])
                json.WriteStringValue(words);
            json.WriteEndArray();
            json.WriteStartObject("inputs");
            foreach (var (name, value) in inputs)
            {
                json.WritePropertyName(name);
                value.WriteTo(json);
            }

            json.WriteEndObject();
        }, null, call.CancellationToken);
    }
}
