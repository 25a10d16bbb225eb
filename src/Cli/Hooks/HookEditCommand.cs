using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook edit</c>. Options change one rule, and a file changes the top-level fields that it contains.</summary>
internal sealed class HookEditCommand() : ResourceEditCommand(HookCommands.Resource)
{
    private readonly Option<string?> _rule = new("--rule")
    {
        Description = "Name of the rule to change. Required if the webhook has several rules.",
        HelpName = "NAME",
    };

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
        "--input" => "inputs",
        "--cancel-on-resolved" => "on_resolved",
        _ => null,
    };

    protected override bool HasEntries(string option) => option == "--when" || base.HasEntries(option);

    protected override bool RemoveEntry(JsonNode? entries, string key) => entries is JsonArray conditions
        ? conditions.RemoveAll(condition => condition?["pointer"]?.ToString() == key) > 0
        : base.RemoveEntry(entries, key);

    protected override JsonObject SelectOwner(ApiCommandContext call, JsonObject body, string option)
    {
        if (option == "--kind") return body;
        var rules = (body["rules"] as JsonArray ?? []).OfType<JsonObject>().ToList();
        var name = call.GetValue(_rule);
        if (rules.FindAll(rule => name is null || rule["name"]?.ToString() == name) is [var selected]) return selected;
        throw new CliFailureException(
            $"{(name is null ? "the webhook has several rules" : $"the webhook has no rule named {name}")}. Specify --rule with one of: "
                + $"{string.Join(", ", rules.Select(rule => rule["name"]?.ToString()))}.",
            ExitCodes.Usage);
    }

    protected override async Task<Action<JsonObject>> ReadChangeAsync(ApiCommandContext call, Option option, JsonElement stored) => option switch
    {
        Option<string> { Name: "--file" } file => SetFields(await HookAddCommand.ReadHookDefinitionAsync(call, call.GetValue(file)!)),
        Option<string[]> { Name: "--when" } conditions => SetConditions(call, ParseEntries(call, conditions)),
        Option<bool> { Name: "--cancel-on-resolved" } cancel => SetField(call, option, call.GetValue(cancel) ? "cancel" : "note"),
        _ => await base.ReadChangeAsync(call, option, stored),
    };

    protected override Task<int> CompleteAsync(ApiCommandContext call, JsonElement saved, JsonElement former) =>
        Task.FromResult(call.Printer.PrintResponse(saved, () => HookCommands.PrintHook(call, saved.GetByPath("hook"))));

    private static Action<JsonObject> SetFields(JsonObject fields) => body =>
    {
        foreach (var (name, value) in fields) body[name] = value?.DeepClone();
    };

    private Action<JsonObject> SetConditions(ApiCommandContext call, List<(string Key, string Value)> entries) => body =>
    {
        var conditions = (SelectOwner(call, body, "--when")["when"] ??= new JsonArray()).AsArray();
        foreach (var (pointer, value) in entries)
        {
            RemoveEntry(conditions, pointer);
            conditions.Add((JsonNode)new JsonObject { ["pointer"] = pointer, ["equals"] = value });
        }
    };
}
