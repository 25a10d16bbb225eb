using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Evidence;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host</c>, which manages the machines that steps can reach over SSH (see docs/guides/hosts.md).</summary>
internal static class HostCommands
{
    internal static readonly ResourceCommandFactory<InventoryHost> Resource = new("host", client => client.Hosts);

    internal static Command Create(CliContext context) => new("host", "Manage the inventory of SSH hosts")
    {
        HostAddCommand.Create(context),
        HostEditCommand.Create(context),
        CreateListCommand(context),
        Resource.CreateShowCommand(context, "Show a host, its SSH key fingerprints and the steps that recently ran on it", PrintHostWithHistoryAsync),
        Resource.CreateCheckedRemoveCommand(context, "Remove a host from the inventory"),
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
            var filter = new HostsGetOptions
            {
                Limit = 200,
                Label = NullIfEmpty(string.Join(',', call.GetValue(labels) ?? [])),
                Environment = call.GetValue(environment),
                Source = NullIfEmpty(call.GetValue(source)),
                Text = NullIfEmpty(call.GetValue(text)),
                Missing = call.GetValue(missing) ? true : null,
            };
            return call.Printer.PrintPage(
                await call.Client.Hosts.GetAllAsync(filter, call.CancellationToken),
                $"no hosts found; add one with: {CliExecutable.Name} host add NAME --address A --user U --environment dev",
                new TableColumn<InventoryHost>("HOST", host => host.Name),
                new("ENVIRONMENT", host => host.Environment),
                new("LOGIN", FormatLogin),
                new("JUMP HOST", host => host.JumpHost) { IsOptional = true },
                new("KEY", FormatAuthentication) { IsOptional = true },
                new("LABELS", host => TargetFormatter.FormatLabels(host.Labels)),
                new("STATE", FormatState));
        });
    }

    /// <summary>Returns null for an empty option, so that it is left out of a query.</summary>
    internal static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;

    /// <summary>Prints a host's settings and key fingerprints.</summary>
    internal static void PrintHost(ApiCommandContext call, InventoryHost host)
    {
        call.Printer.PrintFields(
            ("host", host.Name),
            ("environment", host.Environment),
            ("login", FormatLogin(host)),
            ("through", host.JumpHost),
            ("key", FormatAuthentication(host)),
            ("escalation", host.BecomeCredential.Length > 0 ? $"{host.BecomeMethod}, password {host.BecomeCredential}" : host.BecomeMethod),
            ("profile", host.LoginProfile ? "login profile is loaded" : "login profile is not loaded"),
            ("labels", TargetFormatter.FormatLabels(host.Labels)),
            ("source", host.Source),
            ("state", FormatState(host)),
            ("updated", TargetFormatter.FormatUpdate(host.UpdatedAt, host.UpdatedBy, host.Version)));
        foreach (var (label, text) in TargetFormatter.ListDetails(HostFieldDefinitions.Schema.Fields, host))
            call.Printer.PrintLine($"{label,-12} {text}");
        foreach (var (key, fingerprint) in host.HostKeys.Zip(host.HostKeyFingerprints))
            call.Printer.PrintLine($"host key     {key.Split(' ')[0]} {fingerprint}");
    }

    private static async Task PrintHostWithHistoryAsync(ApiCommandContext call, InventoryHost host)
    {
        PrintHost(call, host);
        var steps = await call.Client.Hosts[host.Name].History.GetAsync(new() { Limit = 20 }, call.CancellationToken);
        await call.LoadNamesAsync();
        call.Printer.PrintTable(
            steps.Items.Where(step => !IsFolded(step)),
            "no steps ran on this host in the last 30 days",
            new("AT", step => step.At.ToLocalTimeText()),
            new("RUN", step => step.SessionId.ToText()),
            new("TICKET", step => step.TicketId),
            new("STEP", step => step.StepName) { IsFreeText = true },
            new("STATE", step => HostResultFormatter.FormatState(step.State, step.Outcome)),
            new("EXIT", step => step.ExitCode.ToText()),
            new("BY", step => call.Printer.FormatPerson(step.RequestedBy)) { IsOptional = true },
            new("DETAIL", step => step.Detail) { IsFreeText = true });
        if (steps.NextCursor.Length > 0) call.Printer.PrintStatus($"to see more: {CliExecutable.Name} run list --host {host.Name}");

        // A preview keeps its row until a later step of its run has reached the host.
        bool IsFolded(HostStep step) => !StepTablePrinter.HasOwnRow(step.IsGenerated, step.State)
            && steps.Items.Any(other => other.SessionId == step.SessionId && other.StepNumber > step.StepNumber && !other.IsGenerated);
    }

    private static string FormatLogin(InventoryHost host)
    {
        var address = host.Address.Contains(':', StringComparison.Ordinal) ? $"[{host.Address}]" : host.Address;
        return $"{host.User}@{address}{(host.Port == 22 ? "" : ":" + host.Port.ToText())}";
    }

    private static string FormatAuthentication(InventoryHost host)
    {
        if (!host.Certificate) return host.KeyCredential;
        return host.LoginFrom.Length > 0 ? $"by certificate from {host.LoginFrom}" : "by certificate";
    }

    private static string FormatState(InventoryHost host)
    {
        if (host.MissingSince is not null) return $"missing since {host.MissingSince.ToLocalTimeText()}";
        if (host.HostKeys.Count == 0) return "no host key";
        return host.Certificate || host.KeyCredential.Length > 0 ? "ready" : "no login key";
    }
}
