using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Evidence;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host</c>, which manages the machines that steps can reach over SSH (see docs/guides/hosts.md).</summary>
internal static class HostCommands
{
    internal static readonly NamedKind Kind = new("/api/v1/hosts", "host");

    internal static Command Create(CliContext context) => new("host", "Manage the inventory of SSH hosts")
    {
        HostAdd.Create(context),
        List(context),
        Kind.Show(context, "Show a host with its key fingerprints and recent steps", ShowWithHistory),
        Kind.Remove(context, "admin", "Remove a host from the inventory"),
        HostScan.Create(context),
        HostCheck.Create(context),
        HostLoginsControl.OfHosts(context),
        HostCa.Create(context),
        HostFileImport.Create(context),
    };

    internal static Option<string?> Environment(string description)
    {
        var option = new Option<string?>("--environment", "-e") { Description = description, HelpName = "dev|staging|prod" };
        option.AcceptOnlyFromAmong("dev", "staging", "prod");
        return option;
    }

    /// <summary>Builds a query string, omitting parameters that have no value.</summary>
    internal static string Query(params (string Name, string? Value)[] parameters) =>
        "?" + string.Join('&', parameters.Where(p => !string.IsNullOrEmpty(p.Value)).Select(p => $"{p.Name}={Uri.EscapeDataString(p.Value!)}"));

    private static Command List(CliContext context)
    {
        var labels = new Option<string[]>("--label", "-l")
        {
            Description = "Filter by label, such as role=web, site=fra|ams or role!=db (repeatable)",
            HelpName = "KEY=VALUE",
        };
        var environment = Environment("Filter by environment");
        var source = new Option<string?>("--source") { Description = "Filter by import source", HelpName = "NAME" };
        var text = new Option<string?>("--text") { Description = "Filter by text in the name or address", HelpName = "TEXT" };
        var missing = new Option<bool>("--missing") { Description = "Show only hosts that are no longer in the source they were imported from" };
        var command = new Command("list", "List hosts") { labels, environment, source, text, missing };
        return command.Acting(context, "viewer", async call =>
        {
            var query = Query(
                ("limit", "200"), ("label", string.Join(',', call.Value(labels) ?? [])), ("environment", call.Value(environment)),
                ("source", call.Value(source)), ("text", call.Value(text)), ("missing", call.Value(missing) ? "true" : null));
            var hosts = await WholeList.Read(call, "/api/v1/hosts" + query);
            return call.Printer.Page(
                hosts,
                $"no hosts found; add one with: {ThisCommand.Name} host add NAME --address A --user U --environment dev",
                new Column("HOST", "name"),
                new Column("ENVIRONMENT", "environment"),
                new Column("LOGIN", Login),
                new Column("JUMP HOST", "jump_host"),
                new Column("KEY", Key),
                new Column("LABELS", Labels),
                new Column("STATE", State));
        });
    }

    /// <summary>Prints a host's settings and key fingerprints.</summary>
    internal static void Print(ApiCall call, JsonElement host)
    {
        call.Printer.Facts(
            ("host", host.Text("name")), ("environment", host.Text("environment")), ("login", Login(host)), ("through", host.Text("jump_host")),
            ("key", Key(host)), ("escalation", Become(host)),
            ("labels", Labels(host)), ("source", host.Text("source")), ("state", State(host)),
            ("updated", $"{host.Time("updated_at")} by {host.Text("updated_by")}, version {host.Text("version")}"));
        foreach (var (key, fingerprint) in host.Items("host_keys").Zip(host.Items("host_key_fingerprints")))
            call.Printer.Line($"host key     {JsonRead.Shown(key).Split(' ')[0]} {JsonRead.Shown(fingerprint)}");
    }

    private static async Task ShowWithHistory(ApiCall call, JsonElement host)
    {
        Print(call, host);
        var steps = await call.Api.GetAsync(Kind.Path(host.Text("name")) + "/history?limit=20", call.Stop);
        call.Printer.Table(
            steps.Items("items"),
            "no steps ran on this host in the last 30 days",
            new Column("AT", step => step.Time("at")),
            new Column("RUN", "session_id"),
            new Column("TICKET", "ticket_id"),
            new Column("STEP", "step_name"),
            new Column("STATE", Runs.HostResult.FormatState),
            new Column("EXIT", "exit_code"),
            new Column("BY", "requested_by"),
            new Column("DETAIL", "detail"));
        if (steps.Text("next_cursor").Length > 0) call.Printer.Remark($"more: {ThisCommand.Name} run list --host {host.Text("name")}");
    }

    private static string Login(JsonElement host)
    {
        var (address, port) = (host.Text("address"), host.Text("port"));
        var place = address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address;
        return $"{host.Text("user")}@{place}{(port == "22" ? "" : ":" + port)}";
    }

    private static string Key(JsonElement host) => host.Text("certificate") != "true" ? host.Text("key_credential")
        : "by certificate" + (host.Text("login_from") is { Length: > 0 } from ? $" from {from}" : "");

    private static string Become(JsonElement host) => host.Text("become_credential") is { Length: > 0 } password
        ? $"{host.Text("become_method")}, password {password}"
        : host.Text("become_method");

    private static string Labels(JsonElement host)
    {
        if (host.At("labels") is not { ValueKind: JsonValueKind.Object } labels) return "";
        return string.Join(", ", labels.EnumerateObject().Select(l => $"{l.Name}={JsonRead.Shown(l.Value)}"));
    }

    private static string State(JsonElement host)
    {
        if (host.Text("missing_since").Length > 0) return $"missing since {host.Time("missing_since")}";
        return host.Items("host_keys").Any() ? "ready" : "no host key";
    }
}
