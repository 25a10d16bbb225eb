using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>
/// Implements <c>cavra hook add</c>, which creates a webhook with one rule from options or with any number of rules from a file.
/// </summary>
internal sealed class HookAddCommand(CliContext context)
{
    // Fields that the API returns for a webhook but does not accept in a request.
    private static readonly string[] ReadOnlyFields = ["hook_id", "name", "path", "owner", "version", "updated_at", "updated_by", "waiting"];

    private readonly Argument<string> _name = HookCommands.Resource.CreateNameArgument();

    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = "JSON file that defines the webhook's alert provider and matching rules (see docs/guides/webhooks.md). Use - to read from "
            + "standard input.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _kind = new("--kind")
    {
        Description = "Provider that sends the alerts",
        HelpName = "alertmanager|grafana|pagerduty|opsgenie|jira|servicenow|generic",
    };

    private readonly Option<string[]> _when = new("--when")
    {
        Description = "Start a run only if an alert field has the given value. Specify the field as a JSON pointer (repeatable).",
        HelpName = "/labels/severity=critical",
    };

    private readonly Option<string?> _ticket = new("--ticket")
    {
        Description = "Template for the ticket ID of each run. To insert an alert field, put its JSON pointer in double braces.",
        HelpName = "INC-{{/labels/alertname}}",
    };

    private readonly Option<string?> _runbook = new("--runbook")
    {
        Description = "Runbook to start (default: the runbook that matches the ticket)",
        HelpName = "RUNBOOK",
    };

    private readonly Option<string?> _profile = new("--profile")
    {
        Description = "Profile that determines the environment and policy strictness: dev-flex, staging-standard, prod-standard or prod-critical. "
            + "By default, the profile is inferred from the runbook.",
        HelpName = "PROFILE",
    };

    private readonly Option<string[]> _inputs = new("--input", "-i")
    {
        Description = "Runbook input in the form NAME=VALUE (repeatable). To insert an alert field, put its JSON pointer in double braces.",
        HelpName = "path={{/labels/mountpoint}}",
    };

    private readonly Option<bool> _cancel = new("--cancel-on-resolved")
    {
        Description = "When an alert is resolved, cancel its run if the run is still waiting",
    };

    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Replace an existing webhook, keeping its URL and secret",
    };

    internal static Command Create(CliContext context) => new HookAddCommand(context).BuildCommand();

    private Command BuildCommand()
    {
        _kind.AcceptOnlyFromAmong("alertmanager", "grafana", "pagerduty", "opsgenie", "jira", "servicenow", "generic");
        var command = new Command(
            "add",
            "Add a webhook and print its URL and secret\n"
                + "The webhook starts a run when it receives a matching alert. Define it either with options or in a JSON file (--file).")
        {
            _name, _file, _kind, _when, _ticket, _runbook, _profile, _inputs, _cancel, _replace,
        };
        SecretInputOptions.AddTo(command);
        return command.WithApiHandler(context, "admin", AddHookAsync);
    }

    private async Task<int> AddHookAsync(ApiCommandContext call)
    {
        var given = ParseNameValuePairs("--input", call.GetValue(_inputs)).Select(pair => KeyValuePair.Create(pair.Name, (ApiValue)pair.Value));
        var inputs = await SecretInputOptions.AddValuesAsync(call, call.GetValue(_runbook), given);
        var hook = call.GetValue(_file) is { } path ? await ReadHookFromFileAsync(call, path) : BuildHookFromOptions(call, inputs);
        if (!call.GetValue(_replace)) hook.Version = 0;
        var saved = await call.Client.Hooks[call.GetValue(_name)].PutAsync(hook, call.CancellationToken);
        if (!call.Printer.TryPrintJson(saved)) HookCommands.PrintSavedHook(call, saved);
        HookSecretCommand.PrintNewSecret(call, saved);
        return ExitCodes.Ok;
    }

    private HookRequest BuildHookFromOptions(ApiCommandContext call, IReadOnlyDictionary<string, ApiValue> inputs) => new()
    {
        Kind = call.GetValue(_kind) ?? throw new CliFailureException("specify --kind and --ticket, or --file.", ExitCodes.Usage),
        Rules = [BuildRuleFromOptions(call, inputs)],
    };

    private HookRequestRulesItem BuildRuleFromOptions(ApiCommandContext call, IReadOnlyDictionary<string, ApiValue> inputs) => new()
    {
        Name = "default",
        When = [.. ParseNameValuePairs("--when", call.GetValue(_when)).Select(pair => CreateCondition(pair.Name, pair.Value))],
        Ticket = call.GetValue(_ticket)
            ?? throw new CliFailureException("specify --ticket, such as --ticket 'INC-{{/labels/alertname}}'.", ExitCodes.Usage),
        Runbook = call.GetValue(_runbook),
        EnvironmentProfile = call.GetValue(_profile),
        Inputs = inputs,
        OnResolved = call.GetValue(_cancel) ? OnResolvedValues.Cancel : OnResolvedValues.Note,
    };

    internal static HookRequestRulesItemWhenItem CreateCondition(string pointer, string value) => new() { Pointer = pointer, EqualsValue = value };

    private static async Task<HookRequest> ReadHookFromFileAsync(ApiCommandContext call, string path)
    {
        var hook = new HookRequest();
        foreach (var (name, value) in await ReadHookDefinitionAsync(call, path)) hook.Set(name, value);
        return hook;
    }

    /// <summary>Returns the settings in a file. Fields that this CLI does not know are included, so that the server can judge them.</summary>
    internal static async Task<List<KeyValuePair<string, ApiValue>>> ReadHookDefinitionAsync(ApiCommandContext call, string path)
    {
        try
        {
            var text = await HookRequestBodyHelper.ReadInputFileAsync(call.Context, path, call.CancellationToken);
            return ApiValue.Parse(text) is { IsObject: true } hook
                ? [.. hook.Properties.Where(field => !ReadOnlyFields.Contains(field.Key))]
                : throw new CliFailureException($"{path} does not contain a JSON object.", ExitCodes.Usage);
        }
        catch (JsonException e)
        {
            throw new CliFailureException($"{path} is not valid JSON: {e.Message}", ExitCodes.Usage);
        }
    }

    private static IEnumerable<(string Name, string Value)> ParseNameValuePairs(string option, string[]? texts) => (texts ?? [])
        .Select(t => t.Split('=', 2) is [var name, var value]
            ? (name, value)
            : throw new CliFailureException($"{option} {t} must have the format NAME=VALUE.", ExitCodes.Usage))
        .DistinctBy(p => p.name, StringComparer.Ordinal);
}
