using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Policy;

/// <summary>Implements <c>cavra policy suggest</c>, which prints the policy entries that commands need and can propose them.</summary>
internal sealed class PolicySuggestCommand(CliContext context)
{
    private const string DefaultEnvironment = "prod";

    private readonly Argument<string?> _runbook = new("RUNBOOK")
    {
        Description = "Runbook ID, or the path of a runbook file or of any Markdown page",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption(DefaultEnvironment);
    private readonly Option<string?> _profile = new("--profile", "-p") { Description = "Profile to use instead of the environment's own", HelpName = "PROFILE" };
    private readonly Option<string[]> _hosts = new("--hosts") { Description = "Hosts that the command or page runs on (repeatable)", HelpName = "HOSTS" };
    private readonly Option<string?> _command = new("--command") { Description = "Command to allow, instead of a runbook", HelpName = "TEXT" };
    private readonly Option<string?> _rollback = new("--rollback") { Description = "Rollback of the command, which must also be allowed", HelpName = "COMMAND" };
    private readonly Option<string?> _become = new("--become") { Description = "User that the command or page runs as", HelpName = "USER" };
    private readonly Option<string?> _cluster = new("--cluster") { Description = "Kubernetes cluster that the command or page uses", HelpName = "NAME" };
    private readonly Option<string?> _namespace = new("--namespace") { Description = "Default Kubernetes namespace of the command", HelpName = "NAME" };
    private readonly Option<string[]> _input = new("--input", "-i") { Description = "Runbook input, or the value of a page's placeholder (repeatable)", HelpName = "NAME=VALUE" };
    private readonly Option<bool> _propose = new("--propose") { Description = "Submit the suggested rules as a policy proposal, which another admin must accept" };
    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Reason for the policy change (used with --propose)", HelpName = "TEXT" };

    private readonly Option<string[]> _readOnly = new("--read-only")
    {
        Description = "In the suggested rules, treat commands as read-only if they start with this prefix, such as 'poolctl status' (repeatable)",
        HelpName = "WORDS",
    };

    internal static Command Create(CliContext context)
    {
        var suggest = new PolicySuggestCommand(context);
        suggest._profile.AcceptOnlyFromAmong("prod-critical", "prod-standard", "staging-standard", "dev-flex");
        var command = new Command("suggest", "Suggest the minimal policy rules needed to allow a runbook, a page or a command\n"
            + "Exit codes: 0 (success), 1 (adding policy rules cannot fix a problem, or a rule leaves an argument open), 2 (usage error).")
        {
            suggest._runbook, suggest._environment, suggest._profile, suggest._input, suggest._readOnly, suggest._propose, suggest._reason,
            suggest._hosts, suggest._command, suggest._rollback, suggest._become, suggest._cluster, suggest._namespace,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(suggest._runbook) is null == result.GetValue(suggest._command) is null)
                result.AddError("Specify either RUNBOOK or --command TEXT.");
        });
        return command.WithApiHandler(context, "admin", suggest.RunAsync);
    }

    /// <summary>Prints a suggestion with its scope and remaining problems, and returns the exit code.</summary>
    /// <param name="proposalReason">The reason with which to propose the suggestion, or null to only print it.</param>
    internal static async Task<int> PrintAndProposeAsync(ApiCommandContext call, PolicySuggestionResponse suggestion, string? proposalReason)
    {
        var problems = suggestion.Problems;
        var hasAddition = suggestion.Addition.Length > 0;
        var shouldPropose = hasAddition && proposalReason is not null;
        // With --propose, the JSON output is the proposal.
        if (!call.Printer.IsJson && hasAddition)
            call.Printer.WriteLines(suggestion.Addition);
        else if (!shouldPropose && !call.Printer.TryPrintJson(suggestion))
            call.Printer.PrintStatus(problems.Count == 0 ? "the active policy already allows every command" : "adding policy rules cannot fix these problems");
        foreach (var use in suggestion.AlsoAllows)
            call.Printer.PrintStatus("also allows: " + use);
        foreach (var problem in problems)
            call.Printer.PrintStatus("problem: " + problem);
        if (shouldPropose) await PolicyProposalCommands.ProposePolicyAsync(call, suggestion.Data, proposalReason);
        return problems.Count == 0 ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private async Task<int> RunAsync(ApiCommandContext call)
    {
        var suggestion = await RequestSuggestionAsync(call);
        var subject = call.GetValue(_runbook) is { } runbook ? "the commands of " + Path.GetFileName(runbook) : "an ad hoc command";
        var reason = call.GetValue(_reason) ?? $"Allow {subject} in {call.GetValue(_profile) ?? call.GetValue(_environment) ?? DefaultEnvironment}";
        return await PrintAndProposeAsync(call, suggestion, call.GetValue(_propose) ? reason : null);
    }

    private async Task<PolicySuggestionResponse> RequestSuggestionAsync(ApiCommandContext call)
    {
        EnvironmentProfileSelector.Validate(call.GetValue(_profile), call.GetValue(_environment));
        var runbook = call.GetValue(_runbook);
        var isFile = runbook is not null && (runbook.Contains('/', StringComparison.Ordinal)
            || Path.GetExtension(runbook) is ".yaml" or ".yml" or ".json" or ".md" || File.Exists(Path.GetFullPath(runbook, context.CurrentDirectory)));
        var draft = isFile ? await PolicyCommands.ReadTextFileAsync(context, runbook!, call.CancellationToken) : null;
        var inputs = await InputArgumentParser.ResolveInputsAsync(call, isFile ? null : runbook, call.GetValue(_input) ?? []);
        var profile = call.GetValue(_profile);
        var request = new PolicySuggestionRequest
        {
            Draft = draft,
            RunbookId = isFile ? null : runbook,
            Command = call.GetValue(_command),
            Rollback = call.GetValue(_rollback),
            Become = call.GetValue(_become),
            Cluster = call.GetValue(_cluster),
            Namespace = call.GetValue(_namespace),
            Hosts = call.GetValue(_hosts) is [_, ..] hosts ? hosts.SelectMany(h => h.Split(' ', StringSplitOptions.RemoveEmptyEntries)) : null,
            EnvironmentProfile = profile,
            Environment = profile is null ? call.GetValue(_environment) ?? DefaultEnvironment : null,
            ReadOnly = call.GetValue(_readOnly) ?? [],
            Inputs = inputs,
        };
        return await call.Client.Policy.Suggest.PostAsync(request, call.CancellationToken);
    }
}
