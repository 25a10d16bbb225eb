using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Hosts;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host scan</c>, which shows a host's SSH keys and saves them only after the user confirms.</summary>
internal static class HostScan
{
    private static readonly string[] Kept =
        ["address", "port", "user", "environment", "jump_host", "key_credential", "certificate", "login_from", "become_method", "become_credential",
        "labels", "version"];

    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Kind.Name();
        var yes = new Option<bool>("--yes", "-y") { Description = "Save the keys without prompting" };
        var command = new Command("scan", "Fetch a host's SSH keys, show their fingerprints and save them after confirmation") { name, yes };
        return command.Acting(context, "admin", async call =>
        {
            var host = await call.Api.GetAsync(HostCommands.Kind.Path(call.Value(name)), call.Stop);
            if (host.Text("jump_host") is { Length: > 0 } jump)
            {
                throw new CliFailureException(
                    $"{host.Text("name")} is behind the jump host {jump}. Run ssh-keyscan on the jump host, then pass the keys to: "
                        + $"{ThisCommand.Name} host add --replace --host-key");
            }

            var keys = await KeyScan.Run(context, host.Text("address"), (int)(host.Number("port") ?? 22));
            var stored = host.Items("host_keys").Select(JsonRead.Shown).ToList();
            var isKnown = keys.Order(StringComparer.Ordinal).SequenceEqual(stored.Order(StringComparer.Ordinal));
            if (!call.Printer.Json) Show(call, keys, stored);
            var store = !isKnown && (call.Value(yes) || await Confirmed(context, call, host.Text("name"), stored.Count > 0));
            if (store) host = await Store(call, host, keys);
            if (call.Printer.Json) call.Printer.Document(Answer(host, keys, store));
            else call.Printer.Line(store ?
                $"saved the keys for {host.Text("name")}" : isKnown ? "these keys are already saved" : "nothing was saved");
            return store || isKnown ? ExitCodes.Ok : ExitCodes.Failed;
        });
    }

    private static void Show(ApiCall call, IReadOnlyList<string> keys, List<string> stored)
    {
        foreach (var key in keys) call.Printer.Line($"{(stored.Contains(key) ? "stored" : "new   ")}  {Describe(key)}");
        foreach (var key in stored.Except(keys, StringComparer.Ordinal)) call.Printer.Line($"gone    {Describe(key)}");
    }

    private static string Describe(string key) => $"{key.Split(' ')[0]} {InventoryHost.FingerprintOf(key)}";

    private static async Task<bool> Confirmed(CliContext context, ApiCall call, string name, bool differs)
    {
        if (!context.CanAsk || call.Printer.Json)
            throw new CliFailureException("nothing was saved. Verify the fingerprints on the host, then rerun with --yes.", ExitCodes.Usage);
        if (differs) await context.Out.WriteLineAsync("The keys differ from the saved keys. Another machine may be impersonating this host.");
        await context.Out.WriteLineAsync("To verify the fingerprints, run this on the host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub");
        await context.Out.WriteAsync($"Save these keys for {SafeText.Line(name)}? Type yes: ");
        await context.Out.FlushAsync();
        return (await context.In.ReadLineAsync(context.Stop))?.Trim() == "yes";
    }

    // Sends the version that was read, so that a concurrent change is not overwritten.
    private static Task<JsonElement> Store(ApiCall call, JsonElement host, IReadOnlyList<string> keys) => HostAdd.Put(call, host.Text("name"), json =>
    {
        foreach (var field in Kept)
        {
            if (host.At(field) is not { ValueKind: not JsonValueKind.Undefined } value) continue;
            json.WritePropertyName(field);
            value.WriteTo(json);
        }

        json.WriteStartArray("host_keys");
        foreach (var key in keys) json.WriteStringValue(key);
        json.WriteEndArray();
    });

    private static JsonElement Answer(JsonElement host, IReadOnlyList<string> keys, bool isStored) =>
        new JsonObject
        {
            ["name"] = host.Text("name"),
            ["host_keys"] = new JsonArray([.. keys.Select(key => JsonValue.Create(key))]),
            ["host_key_fingerprints"] = new JsonArray([.. keys.Select(key => JsonValue.Create(InventoryHost.FingerprintOf(key)))]),
            ["stored"] = isStored,
        }.Element();
}
