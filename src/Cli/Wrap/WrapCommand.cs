using System.Collections;
using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Clouds;
using Cavra.Actors.Cli.Wrap.Keys;
using Cavra.Actors.Cli.Wrap.Kube;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap;

/// <summary>Implements <c>cavra wrap</c>, which runs a program whose ssh, kubectl, psql, aws and similar tools send requests to Cavra.</summary>
internal sealed class WrapCommand
{
    /// <summary>Coding agents usually stop waiting for a command after two minutes.</summary>
    private const int AgentCallTimeoutSeconds = 100;

    private const int MaxReasonLength = 800;
    private const int MaxProgramNameLength = 64;

    private readonly Argument<string[]> _program = new("PROGRAM")
    {
        Description = "Program to run and its arguments, preceded by `--`",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _agent = new("--agent") { Description = "Record the program as your AI agent, and give it a token of its own" };

    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = $"Ticket of all calls (default: {InvestigationResolver.TicketVariableName}, or a new one)",
        HelpName = "ID",
    };

    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Reason to show to approvers", HelpName = "TEXT" };

    private readonly Option<string[]> _clouds = new("--cloud") { Description = "Cloud for the calls that select none (repeatable)", HelpName = "NAME" };

    private readonly Option<string[]> _include = new("--include")
    {
        Description = "Let calls send this ignored file or credential file to a cloud. * matches any text (repeatable).",
        HelpName = "PATH",
    };

    private readonly Option<string[]> _exclude = new("--exclude")
    {
        Description = "Leave this file or directory out of the directories that calls send. * matches any text (repeatable).",
        HelpName = "PATH",
    };

    private readonly Option<string[]> _keep = new("--keep-env")
    {
        Description = "With --agent, pass on this variable although it holds a key or password. * matches any text (repeatable).",
        HelpName = "NAME",
    };

    internal static Command Create(CliContext context)
    {
        var instance = new WrapCommand();
        var command = new Command(
            "wrap",
            "Run a script or AI agent whose ssh, kubectl, psql and aws use Cavra\n"
                + "Each call is an ordinary request, and all share one ticket. `cavra wrap` returns the program's exit code.")
        {
            instance._program, instance._agent, instance._keep, instance._ticket, instance._reason, instance._clouds,
            instance._include, instance._exclude,
        };
        return command.WithRawApiHandler(context, "operator", instance.ExecuteAsync);
    }

    private async Task<int> ExecuteAsync(ApiCommandContext call)
    {
        if (OperatingSystem.IsWindows())
            throw new CliFailureException("`cavra wrap` needs Linux or macOS. On Windows, use it in WSL.", ExitCodes.Usage);

        var clouds = await call.Client.Clouds.ListAsync(call.CancellationToken).ToListAsync(call.CancellationToken);
        CheckOptions(call, clouds);
        string[] names = [.. DropIns.All.Select(dropIn => dropIn.Name).Union(CloudPrograms.List(clouds), StringComparer.Ordinal)];
        var words = call.GetValue(_program);
        var program = names.Contains(words[0]) ? null : FindProgram(call.Context, words[0]);
        var kubeconfig = await SuppliedKubeconfig.CreateAsync(call);
        var ticket = call.GetValue(_ticket) ?? call.Context.GetVariable(InvestigationResolver.TicketVariableName);
        var settings = CreateSettings(call, ticket, Path.GetFileName(words[0]), clouds) with { LocalContexts = kubeconfig.LocalContexts };
        var ledger = new CallLedger();
        if (ticket is not null && await InvestigationResolver.FindLatestForTicketAsync(call, ticket, openOnly: true) is { } open)
            ledger.Tickets[open.EnvironmentProfile.Split('-')[0]] = ticket;

        await using var lease = settings.IsAgent ? await AgentTokenLease.StartAsync(call, settings.Program) : null;
        settings = lease is null ? settings : settings with { Context = null };
        var (programs, variables) = DropInInstaller.Install(call.Context, names);
        if (settings.IsAgent)
            await ReachableKeyWarner.WarnAsync(call, RemoveKeys(call, clouds, variables), names);
        var folder = new WrapFolder(Directory.CreateTempSubdirectory("cavra-wrap-").FullName);
        await File.WriteAllTextAsync(folder.Kubeconfig, kubeconfig.Text, CancellationToken.None);
        variables[WrapFolder.Variable] = folder.Root;
        variables["KUBECONFIG"] = folder.Kubeconfig;
        variables["CAVRA_API"] = settings.Context is null ? settings.Api : null;
        variables["CAVRA_TOKEN"] = settings.Context is null ? lease?.Secret ?? call.Api.Target.Token : null;
        variables["CAVRA_CONTEXT"] = settings.Context;
        variables[InvestigationResolver.TicketVariableName] = settings.Ticket;

        // As with a shell, `cavra wrap -- ssh` means the drop-in.
        program ??= Path.Combine(programs, words[0]);
        await using var running = folder.Start(settings, ledger);
        var supervisor = new WrapSupervisor(call, folder, settings) { Lease = lease, OwnsTicket = ticket is null };
        return await supervisor.RunAsync(program, words[1..], variables);
    }

    private static string FindProgram(CliContext context, string name)
    {
        var path = name.Contains('/', StringComparison.Ordinal) ? name : RealPrograms.Find(context, name);
        return path is null
            ? throw new CliFailureException($"cannot start {name}: it is not on the PATH.", WrapSupervisor.NotFoundExitCode)
            : Path.GetFullPath(path, context.CurrentDirectory);
    }

    private void CheckOptions(ApiCommandContext call, List<InventoryCloud> clouds)
    {
        if (call.GetValue(_reason) is { Length: > MaxReasonLength })
            throw new CliFailureException($"--reason can have at most {MaxReasonLength} characters.", ExitCodes.Usage);
        if (call.GetValue(_keep) is [_, ..] && !call.GetValue(_agent))
            throw new CliFailureException("--keep-env needs --agent, because a script keeps all variables.", ExitCodes.Usage);
        if (call.GetValue(_clouds)?.Except(clouds.Select(cloud => cloud.Name)).FirstOrDefault() is { } unknown)
            throw new CliFailureException($"there is no cloud '{unknown}'. To list them: {CliExecutable.Name} cloud list", ExitCodes.Usage);
    }

    private KeyVariables RemoveKeys(ApiCommandContext call, List<InventoryCloud> clouds, Dictionary<string, string?> variables)
    {
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Select(entry => KeyValuePair.Create((string)entry.Key, (string?)entry.Value ?? ""));
        var keys = new KeyVariables(environment, clouds.ConvertAll(cloud => cloud.TokenVariable), call.GetValue(_keep) ?? []);
        foreach (var (name, value) in keys.Replacements)
            variables[name] = value;

        // A shell evaluates this list.
        var removed = keys.Replacements.Where(key => key.Value is null).Select(key => key.Key)
            .Where(name => Actors.Clouds.CloudVariables.ValidateName(name) is null);
        variables[ShellStartupWriter.RemovedVariable] = string.Join(' ', removed);
        return keys;
    }

    private WrapSettings CreateSettings(ApiCommandContext call, string? ticket, string program, List<InventoryCloud> clouds)
    {
        var id = RandomNumberGenerator.GetHexString(16, lowercase: true);
        var target = call.Api.Target;
        var name = program[..Math.Min(program.Length, MaxProgramNameLength)];
        return new(id, ServerUrlParser.Format(target.BaseUrl), ticket ?? $"wrap-{id[..8]}", name, CallAncestry.GetCurrent())
        {
            CaPem = target.CaPem,
            Context = target.Login?.ContextName,
            Reason = call.GetValue(_reason),
            IsAgent = call.GetValue(_agent),
            CallTimeoutSeconds = call.GetValue(_agent) ? AgentCallTimeoutSeconds : null,
            OwnKubeconfig = call.Context.GetVariable("KUBECONFIG"),
            Clouds = call.GetValue(_clouds) ?? [],
            Includes = call.GetValue(_include) ?? [],
            Excludes = call.GetValue(_exclude) ?? [],
            InheritedVariables = CloudSelector.ListVariables(clouds).ToDictionary(
                variable => variable,
                variable => WrappedCall.ComputeFingerprint(id, [call.Context.GetVariable(variable) ?? ""]),
                StringComparer.Ordinal),
        };
    }
}
