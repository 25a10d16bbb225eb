using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Evidence;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host</c>, which manages the machines that steps can reach over SSH (see docs/guides/hosts.md).</summary>
internal static class HostCommands
{
    internal static readonly ResourceCommandFactory Resource = new("/api/v1/hosts", "host");

    internal static Command Create(CliContext context) => new("host", "Manage the inventory of SSH hosts")
    {
        HostAddCommand.Create(context),
        HostEditCommand.Create(context),
        CreateListCommand(context),
        Resource.CreateShowCommand(context, "Show a host, its SSH key fingerprints and the steps that recently ran on it", PrintHostWithHistoryAsync),
        Resource.CreateRemoveCommand(context, "admin", "Remove a host from the inventory"),
        HostScanCommand.Create(context),
        HostTestCommand.Create(context),
        HostCheckCommand.Create(context),
        HostLoginAuditCommands.CreateHostAuditCommand(context),
        HostCaCommand.Create(context),
        HostImportCommand.Create(context),
    };

    internal static Option<string?> CreateEnvironmentOption(string description)
    {
        var option = new Option<string?>("--environment", "-e") { Description = description, HelpName = "dev|staging|prod" };
        option.AcceptOnlyFromAmong("dev", "staging", "prod");
        return option;
    }

    /// <summary>Builds a query string, omitting parameters that have no value.</summary>
    internal static string BuildQueryString(params (string Name, string? Value)[] parameters) =>
        "?" + string.Join('&', parameters.Where(p => !string.IsNullOrEmpty(p.Value)).Select(p => $"{p.Name}={Uri.EscapeDataString(p.Value!)}"));

    private static Command CreateListCommand(CliContext context)
    {
        var labels = new Option<string[]>("--label", "-l")
        {
            Description = "Filter by label, such as role=web, site=fra|ams or role!=db (repeatable)",
            HelpName = "KEY=VALUE",
        };
        var environment = CreateEnvironmentOption("Filter by environment");
        var source = new Option<string?>("--source")
        {
            Description = "Show only hosts that were imported from this source, such as an inventory file",
            HelpName = "NAME",
        };
        var text = new Option<string?>("--text") { Description = "Filter by text in the name or address", HelpName = "TEXT" };
        var missing = new Option<bool>("--missing") { Description = "Show only imported hosts that have since been removed from their source, such as an inventory file" };
        var command = new Command("list", "List hosts") { labels, environment, source, text, missing };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var query = BuildQueryString(
                ("limit", "200"), ("label", string.Join(',', call.GetValue(labels) ?? [])), ("environment", call.GetValue(environment)),
                ("source", call.GetValue(source)), ("text", call.GetValue(text)), ("missing", call.GetValue(missing) ? "true" : null));
            var hosts = await PagedListReader.ReadAllPagesAsync(call, "/api/v1/hosts" + query);
            return call.Printer.PrintPage(
                hosts,
                $"no hosts found; add one with: {CliExecutable.Name} host add NAME --address A --user U --environment dev",
                new JsonTableColumn("HOST", "name"),
                new JsonTableColumn("ENVIRONMENT", "environment"),
                new JsonTableColumn("LOGIN", FormatLogin),
                new JsonTableColumn("JUMP HOST", "jump_host") { IsOptional = true },
                new JsonTableColumn("KEY", FormatAuthentication) { IsOptional = true },
                new JsonTableColumn("LABELS", FormatLabels),
                new JsonTableColumn("STATE", FormatState));
        });
    }

    /// <summary>Prints a host's settings and key fingerprints.</summary>
    internal static void PrintHost(ApiCommandContext call, JsonElement host)
    {
        call.Printer.PrintFields(
            ("host", host.GetText("name")), ("environment", host.GetText("environment")), ("login", FormatLogin(host)),
            ("through", host.GetText("jump_host")),
            ("key", FormatAuthentication(host)), ("escalation", FormatPrivilegeEscalation(host)),
            ("profile", host.IsTrue("login_profile") ? "login profile is loaded" : "login profile is not loaded"),
            ("labels", FormatLabels(host)), ("source", host.GetText("source")), ("state", FormatState(host)),
            ("updated", $"{host.GetLocalTimeText("updated_at")} by {host.GetText("updated_by")}, version {host.GetText("version")}"));
        if (host.GetText("key_exchange") is { Length: > 0 } algorithms) call.Printer.PrintLine($"key exchange {algorithms}");
        foreach (var (key, fingerprint) in host.GetItems("host_keys").Zip(host.GetItems("host_key_fingerprints")))
            call.Printer.PrintLine(
                $"host key     {ApiJsonExtensions.ToDisplayString(key).Split(' ')[0]} {ApiJsonExtensions.ToDisplayString(fingerprint)}");
    }

    private static async Task PrintHostWithHistoryAsync(ApiCommandContext call, JsonElement host)
    {
        PrintHost(call, host);
        var steps = await call.Api.GetAsync(Resource.GetResourcePath(host.GetText("name")) + "/history?limit=20", call.CancellationToken);
        call.Printer.PrintTable(
            steps.GetItems("items"),
            "no steps ran on this host in the last 30 days",
            new JsonTableColumn("AT", step => step.GetLocalTimeText("at")),
            new JsonTableColumn("RUN", "session_id"),
            new JsonTableColumn("TICKET", "ticket_id"),
            new JsonTableColumn("STEP", "step_name") { IsFreeText = true },
            new JsonTableColumn("STATE", row => Runs.HostResultFormatter.FormatState(row.GetText("state"), row.GetText("outcome"))),
            new JsonTableColumn("EXIT", "exit_code"),
            new JsonTableColumn("BY", "requested_by") { IsOptional = true },
            new JsonTableColumn("DETAIL", "detail") { IsFreeText = true });
        if (steps.GetText("next_cursor").Length > 0) call.Printer.PrintStatus($"to see more: {CliExecutable.Name} run list --host {host.GetText("name")}");
    }

    private static string FormatLogin(JsonElement host)
    {
        var (address, port) = (host.GetText("address"), host.GetText("port"));
        var hostPart = address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address;
        return $"{host.GetText("user")}@{hostPart}{(port == "22" ? "" : ":" + port)}";
    }

    private static string FormatAuthentication(JsonElement host) => host.GetText("certificate") != "true" ? host.GetText("key_credential")
        : "by certificate" + (host.GetText("login_from") is { Length: > 0 } from ? $" from {from}" : "");

    private static string FormatPrivilegeEscalation(JsonElement host) => host.GetText("become_credential") is { Length: > 0 } password
        ? $"{host.GetText("become_method")}, password {password}"
        : host.GetText("become_method");

    internal static string FormatLabels(JsonElement host)
    {
        if (host.GetByPath("labels") is not { ValueKind: JsonValueKind.Object } labels)
            return "";
        return string.Join(", ", labels.EnumerateObject().Select(l => $"{l.Name}={ApiJsonExtensions.ToDisplayString(l.Value)}"));
    }

    private static string FormatState(JsonElement host)
    {
        if (host.GetText("missing_since").Length > 0) return $"missing since {host.GetLocalTimeText("missing_since")}";
        return host.GetItems("host_keys").Any() ? "ready" : "no host key";
    }
}
