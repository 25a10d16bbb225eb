using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Doctor;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Applies the answers to this machine. Each step skips what is already done, so running it again resumes an interrupted run.</summary>
internal sealed class SetupInstaller(CliContext context, ServerConfigurationFiles files, SetupAnswers answers)
{
    private readonly ServerStarter _server = new(context, files);
    private readonly SetupWorkers _workers = new(context, files);

    private string[] CaArguments => File.Exists(files.ClientCaPath) ? ["--ca-file", files.ClientCaPath] : [];

    private ProgramRunner Runner => context.CreateRunner();

    internal async Task<int> InstallAsync(bool canInstallPostgres, bool shouldLogIn)
    {
        await _server.AdoptAddressAsync();
        await _server.CheckPortsAreFreeAsync(answers.Url.Port);
        var database = new SetupDatabase(context, files);
        await database.CheckAsync(answers.Database, canInstallPostgres);

        var installation = new InstallationDatabase(context, files);
        if (answers.Database is { } target && await installation.NeedsMoveAsync(target)) await installation.MoveAsync(target);
        var earlierSettings = files.State["STARTED_WITH"];
        var previousPreset = files.Host["CAVRA_INITIAL_PRESET"];
        await files.BeginAsync(answers);
        await database.SaveAsync(answers.Database);
        foreach (var name in await files.SaveAnswersAsync(answers)) context.Report($"Keeping your value of {name} in {files.GetPath("host.env")}");
        await _server.StartAsync();
        if (answers.HasLocalWorker) await _workers.AddLocalWorkerAsync();
        PrintSummary();
        if (files.IsClustered && earlierSettings != files.State["STARTED_WITH"])
            context.Report("warning: this changed only this server. Repeat the command on the cluster's other servers.");
        if (previousPreset is not null && previousPreset != answers.Preset)
            context.Report($"warning: the active policy and existing workers keep their preset. To propose the change, run: cavra policy preset {answers.Preset}");

        if (answers.Provider is null) await new SetupInvitations(context, files, answers).PrintAsync();
        // The provider's identities are refused until the built-in accounts are linked.
        else if (files.HasBuiltInAccounts) shouldLogIn = false;

        var token = shouldLogIn ? await LogInAsync() : null;
        if (token is not null) await WarnAboutRolesAndPresetAsync(token);
        Dictionary<string, string?> variables = token is null ? [] : new() { ["CAVRA_API"] = ServerUrlParser.Format(_server.LocalUrl), ["CAVRA_TOKEN"] = token };
        context.Report("");
        var hasPassed = await CliApplication.RunAsync(["doctor"], context.WithoutLogins(variables) with { Out = context.Error }) == ExitCodes.Ok;
        if (!hasPassed && !answers.HasLocalWorker) context.Report("The checks of workers pass only after one has joined. Then run `cavra doctor` again.");
        if (answers.RemoteWorker is { } worker) await PrintJoinTokenAsync(worker);
        // A server that still waits for its first worker cannot pass every check.
        return (!shouldLogIn || token is not null) && (hasPassed || !answers.HasLocalWorker) ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private async Task PrintJoinTokenAsync(string name)
    {
        var token = await _workers.CreateJoinTokenAsync(name, answers.Url.Host);
        context.Report("");
        context.Report($"To add the worker {name}, install the package on its machine, run `sudo cavra worker join` and paste this token within an hour:");
        await context.Out.WriteLineAsync(token);
    }

    private void PrintSummary()
    {
        context.Report("");
        context.Report($"Cavra is running at {answers.Address}");
        context.Report($"To prepare for a day when it is not, read: {OutageGuide.Command}");
        if (answers.PublicUrl is not null) context.Report($"Your proxy must forward that address to HTTPS port {answers.Url.Port} of this machine.");
        if (answers.PublicUrl is null && ServerCertificateBundle.IsGenerated(answers.CertificatePem))
        {
            context.Report("Browsers warn about the generated certificate, and allow no passkeys. To replace it, run setup with --cert and --key.");
            context.Report($"For `cavra login --ca-file`, give users {files.ClientCaPath}.");
        }

        if (answers.Provider is not { } provider) return;
        if (answers.Admins.Length > 0) context.Report($"Admins: {string.Join(", ", answers.Admins)}");
        foreach (var line in provider.Profile.DescribeRegistration(answers.Address, provider.ClientId, provider.CliClientId)) context.Report(line);
        if (files.HasBuiltInAccounts)
            context.Report("Built-in accounts keep working. Before people sign in at the provider, link each one: cavra user link NAME SUBJECT");
        else if (answers.Admins.Length == 1)
            context.Report("Nobody can approve their own change. To add a second person, run setup again with --admin for each of you.");
    }

    /// <summary>Logs in as the user who ran sudo, so that the saved login is theirs. Returns their token, or null if that failed.</summary>
    private async Task<string?> LogInAsync()
    {
        // The CLI accepts a provider without HTTPS only from a server without HTTPS.
        var isPlainHttp = answers.Provider?.Profile.Issuer.StartsWith("http:", StringComparison.Ordinal) == true;
        var server = isPlainHttp ? ServerUrlParser.Format(_server.LocalUrl) : answers.Address;
        var user = context.GetVariable("SUDO_USER") ?? "root";
        var home = (await Runner.RunOrFailAsync(["getent", "passwd", "--", user])).Split(':')[5];
        var store = new ContextStore(context.WithoutLogins(new() { ["HOME"] = home }));
        string[] cavra = ["runuser", "-u", user, "--", "cavra"];
        Dictionary<string, string?> variables = new() { ["XDG_CONFIG_HOME"] = null };
        if (store.Read().FindLoginForServer(new Uri(server)) is { } existing
            && (await Runner.RunAsync([.. cavra, "whoami", "--context", existing.Name], variables: variables)).ExitCode == ExitCodes.Ok)
            return store.Read().Find(existing.Name)?.Tokens?.Bearer;

        string[] login = ["login", server, .. CaArguments];
        context.Report("");
        context.Report($"Logging {user} in. To skip this step, pass --no-login.");
        var (code, output, _) = await (Runner with { ShouldShowErrors = true }).RunAsync([.. cavra, .. login], variables: variables);
        foreach (var line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries)) context.Report(line);
        if (code != ExitCodes.Ok)
        {
            var advice = answers.Provider is null ? "Open your invitation" : "Check the registration";
            context.Report($"The server is running, but the login failed. {advice}, then run: cavra {string.Join(' ', login)}");
            if (answers.Provider is not null)
                context.Report("If you signed in but have no role, no --admin names you. Run setup again with your verified email or `sub` claim.");
            return null;
        }

        return store.Read().FindLoginForServer(new Uri(server))?.Tokens?.Bearer;
    }

    private async Task WarnAboutRolesAndPresetAsync(string token)
    {
        using var api = new ApiClient(new ApiConnectionSettings(_server.LocalUrl, token));
        var me = await api.Client.Me.GetAsync(context.CancellationToken);
        if (!me.Roles.Contains("admin", StringComparer.Ordinal))
        {
            if (answers.Provider is null) return;
            var subject = me.Subject;
            context.Report($"warning: {subject} is not an admin. If the provider's tokens have no verified email address, run setup with --admin {ShellQuoting.Quote(subject)}.");
            return;
        }

        var active = (await api.Client.Policy.Preset.GetAsync(context.CancellationToken)).Current;
        if (active != answers.Preset)
            context.Report($"warning: the tenant already has a policy. To propose the preset to a second admin, run: cavra policy preset {answers.Preset}");
    }
}
