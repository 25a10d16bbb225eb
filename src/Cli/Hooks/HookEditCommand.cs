using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook edit</c>. Options change one rule, and a file changes the top-level fields that it contains.</summary>
internal sealed class HookEditCommand() : ResourceEditCommand<Hook>(HookCommands.Resource)
{
    private readonly Option<string?> _rule = new("--rule")
    {
        Description = "Name of the rule to change. Required if the webhook has several rules.",
        HelpName = "NAME",
    };

    private IReadOnlyDictionary<string, ApiValue>? _secrets;

    protected override string[] ReadOnlyFields => ["hook_id", "path", "owner", "waiting"];

    protected override string[] CompoundOptions => ["--file"];

    internal static Command Create(CliContext context)
    {
        var edit = new HookEditCommand();
        return edit.BuildCommand(context, "admin", HookAddCommand.Create(context), edit._rule);
    }

    protected override string? FindFieldName(string option) => option switch
    {
        "--profile" => "environment_profile",
        "--input" or SecretInputOptions.TypedName or SecretInputOptions.FileName => "inputs",
        "--cancel-on-resolved" => "on_resolved",
        _ => null,
    };

    protected override bool HasEntries(string option) => option == "--when" || base.HasEntries(option);

    protected override bool RemoveEntry(ResourceSettings owner, string field, string key)
    {
        if (!owner[field].IsArray) return base.RemoveEntry(owner, field, key);
        var conditions = owner[field].Items;
        var kept = conditions.Where(condition => new HookCondition(condition.Json).Pointer != key).ToList();
        owner[field] = ApiValue.FromItems(kept);
        return kept.Count < conditions.Count;
    }

    protected override ResourceSettings SelectOwner(ApiCommandContext call, ResourceSettings body, string option)
    {
        if (option == "--kind") return body;
        var rules = body.GetObjects("rules");
        var name = call.GetValue(_rule);
        if (rules.FindAll(rule => name is null || rule["name"].Text == name) is [var selected]) return selected;
        throw new CliFailureException(
            $"{(name is null ? "the webhook has several rules" : $"the webhook has no rule named {name}")}. Specify --rule with one of: "
                + $"{string.Join(", ", rules.Select(rule => rule["name"].Text))}.",
            ExitCodes.Usage);
    }

    protected override async Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, Hook stored) => option switch
    {
        Option<string> { Name: "--file" } file => SetFields(await HookAddCommand.ReadHookDefinitionAsync(call, call.GetValue(file)!)),
        Option<string[]> { Name: "--when" } conditions => SetConditions(call, ParseEntries(call, conditions)),
        Option<bool> { Name: "--cancel-on-resolved" } cancel => SetField(call, option, call.GetValue(cancel) ? "cancel" : "note"),
        { Name: SecretInputOptions.TypedName or SecretInputOptions.FileName } => await ReadSecretsAsync(call, option, stored),
        _ => await base.ReadChangeAsync(call, option, stored),
    };

    private async Task<Action<ResourceSettings>> ReadSecretsAsync(ApiCommandContext call, Option option, Hook stored)
    {
        var rule = stored.Rules.FirstOrDefault(rule => rule.Name == (call.GetValue(_rule) ?? rule.Name));
        _secrets ??= await SecretInputOptions.AddValuesAsync(call, call.Parsed.GetValue<string>("--runbook") ?? rule?.Runbook, []);
        return SetEntries(call, option, [.. _secrets.Select(input => (input.Key, input.Value))]);
    }

    protected override Task<int> CompleteAsync(ApiCommandContext call, Hook saved, Hook former) =>
        Task.FromResult(call.Printer.PrintResponse(saved, () => HookCommands.PrintSavedHook(call, new(saved.Json))));

    private static Action<ResourceSettings> SetFields(List<KeyValuePair<string, ApiValue>> fields) => body =>
    {
        foreach (var (name, value) in fields) body[name] = value;
    };

    private Action<ResourceSettings> SetConditions(ApiCommandContext call, List<(string Key, string Value)> entries) => body =>
    {
        var rule = SelectOwner(call, body, "--when");
        foreach (var (pointer, value) in entries)
        {
            RemoveEntry(rule, "when", pointer);
            rule["when"] = ApiValue.FromItems([.. rule["when"].Items, ApiValue.From(HookAddCommand.CreateCondition(pointer, value))]);
        }
    };
}
