using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Checkouts;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Pipelines;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Hosts.Sudo;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// Runs a step's command on inventory hosts, using the OpenSSH client in the sandbox of the step's profile. The remote command is the
/// constant <c>/bin/sh</c>, and the script follows on standard input, so no login shell can reinterpret it.
/// </summary>
public sealed class SshConnector : StepConnector
{
    /// <summary>The capability of a worker that has the OpenSSH client installed.</summary>
    public const string Capability = "ssh-client";

    private const string CertificateAdvice =
        " The host did not accept the certificate. Compare its sshd_config with the output of 'cavra host ca', check its "
        + "clock, and check that login_from matches the client address in its SSH log";

    /// <summary>sshd answers no keepalives while PAM opens a session, so only the step's time limit ends such a login.</summary>
    private static readonly ImmutableArray<string> SlowLoginOptions = ["-o", "ServerAliveCountMax=720"];

    /// <inheritdoc/>
    public override string Name => ShellConnectors.Ssh;

    /// <inheritdoc/>
    internal override bool SupportsFolder => true;

    /// <inheritdoc/>
    public override bool RequiresHosts => true;

    /// <summary>Leaves the command unchanged, because <see cref="CreateLaunch"/> restricts it.</summary>
    internal override StepCommand RestrictToReadOnly(StepCommand command) => command;

    /// <inheritdoc/>
    public override StepCommand ToPolicyCommand(StepCommand command) =>
        command.Edit is { } edit ? FileEditEffects.ToPolicyCommand(edit) : command;

    /// <inheritdoc/>
    public override ImmutableArray<BuiltInCapability> BuiltInCapabilities =>
        [new(Capability, "install the OpenSSH client on a worker and restart the worker") { RequiredProgram = "ssh" }];

    /// <inheritdoc/>
    public override ImmutableArray<string> GetRequiredCapabilities(PlannedStep step) => [Capability];

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call)
    {
        call = FileCopyScript.ReplaceCommand(call);
        var host = GetRequiredHost(call);
        var become = PrivilegeEscalation.FromCall(call);
        var marks = new CommandOutputMarkers($"cavra-{call.Nonce}-begin\n", $"cavra-{call.Nonce}-end ");
        ImmutableArray<ConnectorLogin> hops = [.. host.ConnectionChain.Reverse().Select(CreateLogin)];
        if (call.Needs.HasFlag(HostNeeds.SlowLogin))
            hops = hops.SetItem(hops.Length - 1, hops[^1] with { Argv = hops[^1].Argv.InsertRange(1, SlowLoginOptions) });
        // Apply the read-only restriction here, so that the worker and the server that signs the certificate build the same script.
        var command = call.Step.EnforceReadOnly ? ReadOnlySqlClientRewriter.RestrictToReadOnly(call.Command) : call.Command;
        if (call.Command.Edit is { } edit)
            command = FileEditScript.Build(edit);
        command = PullCheckScript.AddChecks(call, command, plain => ValueReportScript.AddReports(call, ProgressMarkScript.AddMarks(call, plain)));
        command = PromptHooks.AddCalls(call.Step, PipelineCheckScript.AddChecks(call.Step, command));
        call = call with { SudoCredential = PrivilegeEscalation.FindTypedSudoCredential(call) };
        return new ConnectorLaunch
        {
            Argv = hops[^1].Argv,
            Connection = new ConnectorConnection(host.Certificate ? "/bin/sh" : GetShellCommand(call, become), hops),
            InputScript = BuildInputScript(call with { Command = command }, become, marks, AdHocShellScript.FromCall(call)),
            UsesRemoteLauncher = host.Certificate,
            PasswordCredentialId = become is null ? call.SudoCredential : host.BecomeCredential,
            Network = [SshClientConfigBuilder.GetFirstHopEndpoint(host)],
            Files = hops[^1].Files,
            Marks = marks,
            SentFiles = PipedInput.SelectFiles(call.Step, call.IsRollback),
        };
    }

    private static string GetShellCommand(ConnectorCall call, PrivilegeEscalation? become)
    {
        var shell = become?.ShellCommand ?? (call.SudoCredential is null ? "/bin/sh" : SudoScriptBuilder.PassPasswordCommand);
        if (!call.Needs.HasFlag(HostNeeds.Terminal))
            return shell;
        // The terminal only satisfies sudo's requiretty. Input and output bypass it, so they stay exact.
        var inner = ShellQuoting.QuoteAlways($"exec {shell} <&7 >&8 2>&9 7<&- 8>&- 9>&-");
        return $"""/bin/sh -c 'export SHELL=/bin/sh; exec script -qec "$0" /dev/null 7<&0 8>&1 9>&2 </dev/null >/dev/null' {inner}""";
    }

    private static string BuildInputScript(ConnectorCall call, PrivilegeEscalation? become, CommandOutputMarkers marks, AdHocShellScript? adHoc)
    {
        var command = call.Step.Terminal?.Line is null
            ? ShellCaptureScript.AddSnapshots(call.Command, call.SavedVariables, call.Nonce)
            : call.Command;
        var files = PipedInput.SelectFiles(call.Step, call.IsRollback);
        var script = (become is { Method: BecomeMethod.Sudo } ? SudoScriptBuilder.CreatePrelude(become) : "") + RemoteScriptBuilder.BuildScript(
            command,
            PromptHooks.GetStartDirectory(call.Step),
            marks,
            receiveFiles: FileReceiveScript.Build(files, marks, checksHashes: GetRequiredHost(call).Certificate),
            become: become is { UsesShell: false } ? become : null,
            folder: StepFolder.FindArchive(call.Step),
            loadsProfile: GetRequiredHost(call).LoginProfile,
            readsInput: call.ReadsInput,
            adHoc: adHoc,
            guardEntry: call.IsGuarded ? GuardScript.BuildEntry(call.Step) : null,
            sudoStart: call.SudoCredential is null ? null : TypedSudoScript.BuildStart(command),
            hooks: PromptHooks.BuildExport(call),
            searchCheck: SearchCheckScript.Build(call),
            hasPipedInput: files.Any(file => file.IsPiped));
        var variables = call.Step.Credentials.Select(c => c.Env).OfType<string>().Concat(call.SecretVariables);
        return GetRequiredHost(call).Certificate
            ? CertificateScriptBuilder.BuildScript(
                GetShellCommand(call, become), script, become?.HasPassword ?? call.SudoCredential is not null, variables,
                forwardsInput: !files.IsEmpty || call.Step.Copy is { Upload: not null })
            : script;
    }

    /// <inheritdoc/>
    public override ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit)
    {
        call = FileCopyScript.ReplaceCommand(call);
        var host = GetRequiredHost(call);
        var become = PrivilegeEscalation.FromCall(call);
        if (AdHocShellScript.DetectMissingBash(call, exit) is { } missingBash)
            return missingBash;
        if (become is not null && DetectEscalationDenial(become, call, exit) is { } refusal)
            return refusal;
        if (exit.CommandExitCode is not null || (exit.StopCause != StepStopCause.None && IsStopConfirmed(call, become, exit)))
            return null;
        if (exit.StopCause != StepStopCause.None)
            return new ConnectorFailure(
                StepOutcome.Unknown,
                exit.ReasonWhenUnknown,
                become is null && exit.StoppedGracefully
                    ? $"the command was stopped on {host.Name}, but processes that it started as another user (sudo) may still be running"
                    : $"{host.Name} did not confirm in time that the command stopped; it may still be "
                        + $"running{(become is null ? "" : $" as {become.Account}")}");
        if (exit.CommandStarted || (exit.WasSent && exit.ExitCode is null))
        {
            return new ConnectorFailure(StepOutcome.Unknown, StepReason.ConnectionLost,
                $"the connection to {host.Name} was lost while the command was running; the outcome is unknown");
        }

        if (exit is { ExitCode: CertificateScriptBuilder.RejectionExitCode }
            && exit.ConnectorOutput.Contains(CertificateScriptBuilder.RejectionMessage, StringComparison.Ordinal))
            return new ConnectorFailure(StepOutcome.NotRun, StepReason.DigestMismatch,
                $"{host.Name} rejected the script because the certificate allows only the approved script. Nothing was run on the host");
        var failedHost = host.ConnectionChain.FirstOrDefault(next => next.Name == exit.FailedJumpHost) ?? host;
        if (HostKeyMismatchDetector.DescribeMismatch(failedHost, exit.ConnectorOutput) is { } mismatch)
            return new ConnectorFailure(StepOutcome.NotRun, StepReason.HostKeyChanged, mismatch);
        var jumpHostPrefix = failedHost == host ? "" : $"its jump host {failedHost.Name}: ";
        var fallbackReason = exit.WasSent
            ? $"the login shell of {host.User} exited with code {exit.ExitCode} without reading the command"
            : "the SSH client exited without an error message";
        var advice = failedHost.Certificate && exit.ConnectorOutput.Contains("Permission denied", StringComparison.Ordinal) ? CertificateAdvice : "";
        var reason = DescribeKeyExchangeFailure(failedHost, exit.ConnectorOutput) ?? SshLoginErrorParser.SummarizeError(exit.ConnectorOutput);
        return new ConnectorFailure(
            StepOutcome.NotRun, StepReason.Unreachable, $"{host.Name} cannot be reached: {jumpHostPrefix}{reason ?? fallbackReason}{advice}");
    }

    /// <summary>Explains a login failure that the host's <c>key_exchange</c> setting caused. Returns null for any other failure.</summary>
    private static string? DescribeKeyExchangeFailure(PlannedHost host, string clientOutput) => host.KeyExchange switch
    {
        { } algorithms when clientOutput.Contains("no matching key exchange method", StringComparison.Ordinal) =>
            $"the SSH server accepts none of the algorithms in the host's key_exchange setting ({algorithms}). Change or remove the setting, "
                + "or add one of the algorithms to KexAlgorithms in the host's sshd_config",
        { } algorithms when clientOutput.Contains("Bad SSH2 KexAlgorithms", StringComparison.Ordinal) =>
            $"the worker's OpenSSH client does not support every algorithm in the host's key_exchange setting ({algorithms}). "
                + "Use only algorithms that 'ssh -Q kex' lists on the worker, or upgrade OpenSSH there",
        _ => null,
    };

    /// <summary>Returns whether the host confirmed that none of the command's processes are still running.</summary>
    private static bool IsStopConfirmed(ConnectorCall call, PrivilegeEscalation? become, ConnectorExitResult end) => become switch
    {
        { UsesShell: false } => end.ScriptStatus == EscalationScriptBuilder.StatusStopped,
        // The shell that kills the processes runs as the step's user, so it cannot kill processes that the command started with sudo.
        _ => end.StoppedGracefully && !SwitchesUser(call.Command) && (call.IsRollback || !SwitchesUser(call.Step.HostChange?.Probe?.Command)),
    };

    private static bool SwitchesUser(StepCommand? command) =>
        command is not null && CommandAnalyzer.Analyze(command, isOnHosts: true).Commands.Any(c => c.BecomeUser is not null);

    /// <summary>
    /// Returns the failure for a command that never ran because the host denied the switch to another user. Returns null if the command may
    /// have run.
    /// </summary>
    private static ConnectorFailure? DetectEscalationDenial(PrivilegeEscalation become, ConnectorCall call, ConnectorExitResult end)
    {
        if (!end.CommandStarted)
            return end is { WasSent: true, ExitCode: not null } && SudoDenialDetector.IsEscalationError(become, end.ConnectorOutput)
                ? SudoDenialDetector.CreateDenialFailure(become, call, end.ConnectorOutput, null)
                : null;
        var isRefused = end.ScriptStatus == EscalationScriptBuilder.StatusDenied
            || (end.CommandExitCode == 1 && !become.UsesShell && SudoDenialDetector.IsConfirmedDenial(become, call.Host!.User, end));
        var isSudoRs = end.ScriptReport.StartsWith(SudoScriptBuilder.SudoRsReportPrefix, StringComparison.Ordinal);
        return isRefused
            ? SudoDenialDetector.CreateDenialFailure(become, call, end.CommandErrorTail, end.LastOutputLine is ['/', ..] path ? path : null, isSudoRs)
            : null;
    }

    private static PlannedHost GetRequiredHost(ConnectorCall call) =>
        call.Host ?? throw new ArgumentException("an SSH step requires a host", nameof(call));

    /// <summary>
    /// Returns the forced command for a login certificate: the launcher for this call on the target host, or <c>/bin/false</c> on a jump
    /// host.
    /// </summary>
    /// <param name="loginHost">The host that the certificate is for.</param>
    /// <param name="allowsAnyScript">See <see cref="CertificateScriptBuilder.BuildForcedCommand"/>.</param>
    public static string GetForcedCommand(ConnectorCall call, PlannedHost loginHost, bool allowsAnyScript = false) =>
        loginHost.Name == call.Host!.Name
            ? CertificateScriptBuilder.BuildForcedCommand(new SshConnector().CreateLaunch(call).InputScript!, allowsAnyScript)
            : "/bin/false";

    internal static ConnectorLogin CreateLogin(PlannedHost host) =>
        new(host.Name, host.Address, host.Port, SshClientConfigBuilder.GetKeyCredentialId(host))
        {
            NeedsCertificate = host.Certificate,
            Argv = ["ssh", "-F", $"{ConnectorLaunch.FilesDirectory}/{SshClientConfigBuilder.ConfigFile}", "-N", host.Name],
            Files = SshClientConfigBuilder.BuildSingleHostFiles(host),
            GetMaxAttempts = SshLoginErrorParser.GetMaxLoginAttempts,
            BannerPrefix = "SSH-",
        };
}
