using System.CommandLine;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Setup.Joining;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Implements <c>cavra setup</c>, which turns the installed Debian package into a running server.</summary>
internal static class SetupCommand
{
    private const string SettingsFolder = "/etc/cavra";

    internal static Command Create(CliContext context)
    {
        var options = new SetupOptions();
        var command = new Command(
            "setup",
            "Set up this machine as a server\n"
                + "Run it with sudo after installing the Debian package. It asks for what the options omit, and is safe to run again.");
        foreach (var option in options.All) command.Add(option);
        command.Validators.Add(result =>
        {
            var given = options.All.Where(option => result.GetResult(option) is { Implicit: false }).ToList();
            if (given.Contains(options.AddServer) && given.Except([options.AddServer, options.RedisFile]).Any())
                result.AddError("--add-server can be combined only with --redis-file.");
            else if (given.Contains(options.RemoveServer) && given.Count > 1)
                result.AddError("--remove-server cannot be combined with other options.");
            else if (given.Contains(options.Join) && given.Except([options.Join, options.NoLocalWorker]).Any())
                result.AddError("--join takes its settings from the first server, and can be combined only with --no-local-worker.");
            else if (given.Contains(options.RedisFile) && !given.Contains(options.AddServer))
                result.AddError("--redis-file requires --add-server.");
        });
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction((parsed, _) => ExecuteAsync(context, options, parsed));
        return command;
    }

    internal static ServerConfigurationFiles OpenFiles(CliContext context) =>
        new(SettingsFolder, path => context.CreateRunner().RunOrFailAsync(["chgrp", "cavra", path]));

    private static async Task<int> ExecuteAsync(CliContext context, SetupOptions options, ParseResult parsed)
    {
        if (!OperatingSystem.IsLinux() || !Directory.Exists(SettingsFolder) || !Directory.Exists("/run/systemd/system"))
            throw CliFailureException.WithCode(
                "package_required", $"setup requires the Debian package and systemd. To try Cavra without them, run `{context.CommandName} up`.");
        if (!Environment.IsPrivilegedProcess)
            throw CliFailureException.WithCode("root_required", "setup requires root. Run `sudo cavra setup`.", ExitCodes.Usage);
        await using var exclusive = AcquireLock();
        var files = OpenFiles(context);
        if (parsed.GetValue(options.RemoveServer) is { } removed) return await new ServerRemover(context, files).RemoveAsync(removed);
        if (parsed.GetValue(options.Join)) return await new ClusterJoiner(context, files).JoinAsync(!parsed.GetValue(options.NoLocalWorker));
        if (parsed.GetValue(options.AddServer) is { } address)
        {
            var redis = await new SetupAnswerReader(context, parsed).ReadSecretAsync(options.RedisFile, label: null);
            return await new JoinPreparer(context, files).PrepareAsync(address, redis);
        }

        var answers = await new SetupQuestionnaire(context, options, parsed, files).AskAsync();
        try
        {
            return await new SetupInstaller(context, files, answers)
                .InstallAsync(parsed.GetValue(options.InstallPostgres), !parsed.GetValue(options.NoLogin));
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            throw CliFailureException.WithCode("setup_interrupted", "to continue, run the same command again.");
        }
    }

    // `FileShare.None` takes an exclusive flock, which the kernel releases if the process dies.
    private static FileStream AcquireLock()
    {
        try
        {
            return new FileStream("/run/cavra-setup.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException)
        {
            throw CliFailureException.WithCode("setup_busy", "another `cavra setup` is running. Wait for it to finish.");
        }
    }
}
