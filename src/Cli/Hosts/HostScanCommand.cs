using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Hosts;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host scan</c>, which shows a host's SSH keys and saves them only after the user confirms.</summary>
internal static class HostScanCommand
{
    private static readonly string[] PreservedFields =
        ["address", "port", "user", "environment", "jump_host", "key_credential", "certificate", "login_from", "become_method", "become_credential",
        "key_exchange", "login_profile", "labels", "version"];

    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Resource.CreateNameArgument();
        var yes = new Option<bool>("--yes", "-y") { Description = "Save the keys without prompting" };
        var command = new Command("scan", "Fetch a host's SSH keys, show their fingerprints and save them after confirmation") { name, yes };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var host = await call.Api.GetAsync(HostCommands.Resource.GetResourcePath(call.GetValue(name)), call.CancellationToken);
            if (host.GetText("jump_host") is { Length: > 0 } jump)
            {
                throw new CliFailureException(
                    $"{host.GetText("name")} is behind the jump host {jump}. Run ssh-keyscan on the jump host, then pass the keys to: "
                        + $"{CliExecutable.Name} host edit {host.GetText("name")} --host-key KEY");
            }

            var keys = await SshKeyScanner.ScanHostKeysAsync(context, host.GetText("address"), (int)(host.GetInt64OrNull("port") ?? 22));
            var stored = host.GetItems("host_keys").Select(ApiJsonExtensions.ToDisplayString).ToList();
            var isKnown = keys.Order(StringComparer.Ordinal).SequenceEqual(stored.Order(StringComparer.Ordinal));
            if (!call.Printer.IsJson) PrintKeyComparison(call, keys, stored);
            var shouldSave = !isKnown && (call.GetValue(yes) || await PromptToSaveKeysAsync(context, call, host.GetText("name"), stored.Count > 0));
            if (shouldSave) host = await SaveHostKeysAsync(call, host, keys);
            if (call.Printer.IsJson) call.Printer.PrintJson(BuildJsonResult(host, keys, shouldSave));
            else call.Printer.PrintLine(shouldSave ?
                $"saved the keys for {host.GetText("name")}" : isKnown ? "these keys are already saved" : "nothing was saved");
            return shouldSave || isKnown ? ExitCodes.Ok : ExitCodes.Failed;
        });
    }

    private static void PrintKeyComparison(ApiCommandContext call, IReadOnlyList<string> keys, List<string> stored)
    {
        foreach (var key in keys) call.Printer.PrintLine($"{(stored.Contains(key) ? "stored" : "new   ")}  {FormatFingerprint(key)}");
        foreach (var key in stored.Except(keys, StringComparer.Ordinal)) call.Printer.PrintLine($"gone    {FormatFingerprint(key)}");
    }

    internal static string FormatFingerprint(string key) => $"{key.Split(' ')[0]} {InventoryHost.ComputeKeyFingerprint(key)}";

    private static async Task<bool> PromptToSaveKeysAsync(CliContext context, ApiCommandContext call, string name, bool keysChanged)
    {
        if (!context.CanPrompt || call.Printer.IsJson)
            throw new CliFailureException("nothing was saved. Verify the fingerprints on the host, then rerun with --yes.", ExitCodes.Usage);
        if (keysChanged) await context.Out.WriteLineAsync("The keys differ from the saved keys. Another machine may be impersonating this host.");
        await context.Out.WriteLineAsync("To verify the fingerprints, run this on the host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub");
        await context.Out.WriteAsync($"Save these keys for {TerminalTextEscaper.EscapeLine(name)}? Type yes: ");
        await context.Out.FlushAsync();
        return (await context.In.ReadLineAsync(context.CancellationToken))?.Trim() == "yes";
    }

    // Sends the version that was read, so that a concurrent change is not overwritten.
    private static Task<JsonElement> SaveHostKeysAsync(ApiCommandContext call, JsonElement host, IReadOnlyList<string> keys) =>
        HostAddCommand.SaveHostAsync(call, host.GetText("name"), json =>
    {
        foreach (var field in PreservedFields)
        {
            if (host.GetByPath(field) is not { ValueKind: not JsonValueKind.Undefined } value)
                continue;
            json.WritePropertyName(field);
            value.WriteTo(json);
        }

        json.WriteStartArray("host_keys");
        foreach (var key in keys) json.WriteStringValue(key);
        json.WriteEndArray();
    });

    private static JsonElement BuildJsonResult(JsonElement host, IReadOnlyList<string> keys, bool isStored) =>
        new JsonObject
        {
            ["name"] = host.GetText("name"),
            ["host_keys"] = new JsonArray([.. keys.Select(key => JsonValue.Create(key))]),
            ["host_key_fingerprints"] = new JsonArray([.. keys.Select(key => JsonValue.Create(InventoryHost.ComputeKeyFingerprint(key)))]),
            ["stored"] = isStored,
        }.ToJsonElement();
}
