using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// Runs a step's command on inventory hosts, using the OpenSSH client in the sandbox of the step's profile. The remote command is the
/// constant <c>/bin/sh</c>, and the script follows on standard input, so no login shell can reinterpret it.
/// </summary>
public sealed class SshConnector : StepConnector
{
    /// <summary>The capability of a worker that has the OpenSSH client installed.</summary>
    public const string Capability = "ssh-client";

    /// <summary>The capability of a worker that can run commands as another user on a host.</summary>
    public const string BecomeCapability = "become";

    /// <summary>The capability of a worker that can log in with an SSH certificate.</summary>
    public const string CertificateCapability = "ssh-certificates";

    private const string CertificateAdvice = " The host did not accept the certificate. Compare its sshd_config with the output of 'cavra host ca', check its "
        + "clock, and check that login_from matches the address in its log";

    /// <inheritdoc/>
    public override string Name => "ssh";

    /// <inheritdoc/>
    public override bool NeedsHosts => true;

    /// <inheritdoc/>
    public override ImmutableArray<OwnCapability> Offers =>
    [
        new(Capability, "install the OpenSSH client on a worker and restart the worker") { Program = "ssh" },
        new(BecomeCapability) { Program = "ssh" },
        new(CertificateCapability) { Program = "ssh" },
    ];

    /// <inheritdoc/>
    public override ImmutableArray<string> Capabilities(PlannedStep step)
    {
        var needs = ImmutableArray.Create(Capability);
        if ((step.Become ?? step.Rollback?.Become) is not null)
            needs = needs.Add(BecomeCapability);
        return !step.Hosts.IsDefault && step.Hosts.Any(host => host.Way.Any(h => h.Certificate)) ? needs.Add(CertificateCapability) : needs;
    }

    /// <inheritdoc/>
    public override ConnectorLaunch Launch(ConnectorCall call)
    {
        var host = HostOf(call);
        var become = Become.Of(call);
        var marks = new OutputMarks($"cavra-{call.Nonce}-begin\n", $"cavra-{call.Nonce}-end ");
        ImmutableArray<ConnectorLogin> way = [.. host.Way.Reverse().Select(Login)];
        // Apply the read-only restriction here, so that the worker and the server that signs the certificate build the same script.
        var command = call.Step.EnforceReadOnly ? ReadOnlyClientCalls.Restrict(call.Command) : call.Command;
        var input = CreateInput(call with { Command = command }, become, marks);
        var earlierBecome = become is null ? null : become with { IsLevel6 = true, InputFolder = null };
        var earlier = host.Certificate ? CreateInput(call, earlierBecome, marks) : input;
        return new ConnectorLaunch
        {
            Argv = way[^1].Argv,
            Connection = new ConnectorConnection(host.Certificate ? "/bin/sh" : become?.Shell ?? "/bin/sh", way),
            Input = input,
            EarlierInput = earlier == input ? null : earlier,
            SendsData = host.Certificate,
            Password = become is null ? null : host.BecomeCredential,
            Network = [SshConfiguration.FirstStop(host)],
            Files = way[^1].Files,
            Marks = marks,
        };
    }

    private static string CreateInput(ConnectorCall call, Become? become, OutputMarks marks)
    {
        var script = (become is { UsesSudoScript: true } ? SudoScript.CreatePrelude(become) : "") + RemoteScript.Of(
            call.Command,
            call.Step.WorkingDirectory,
            marks,
            hasFiles: !call.Step.Files.IsDefaultOrEmpty,
            become: become is { UsesShell: false } ? become : null);
        var variables = call.Step.Credentials.Select(c => c.Env).OfType<string>();
        return HostOf(call).Certificate
            ? ApprovedScript.Of(become?.Shell ?? "/bin/sh", script, become is { HasPassword: true }, call.Step.Files, variables)
            : script;
    }

    /// <inheritdoc/>
    public override ConnectorFailure? Failure(ConnectorCall call, ConnectorEnd end)
    {
        var host = HostOf(call);
        var become = Become.Of(call);
        if (become is not null && Refusal(become, call, end) is { } refusal)
            return refusal;
        if (end.Ended is not null || (end.EndedBy != StepStop.None && IsEnded(call, become, end)))
            return null;
        if (end.EndedBy != StepStop.None)
            return new ConnectorFailure(
                StepOutcome.Unknown,
                end.ReasonWhenUnknown,
                become is null && end.WasPolite
                    ? $"the command was stopped on {host.Name}, but processes that it started as another user (sudo) may still be running"
                    : $"{host.Name} did not confirm in time that the command stopped; it may still be "
                        + $"running{(become is null ? "" : $" as {become.Account}")}");
        if (end.Began || (end.WasSent && end.ExitCode is null))
        {
            return new ConnectorFailure(StepOutcome.Unknown, StepReason.ConnectionLost,
                $"the connection to {host.Name} was lost while the command was running; the outcome is unknown");
        }

        if (end is { ExitCode: ApprovedScript.RefusalCode } && end.Said.Contains(ApprovedScript.Refusal, StringComparison.Ordinal))
            return new ConnectorFailure(StepOutcome.NotRun, StepReason.DigestMismatch,
                $"{host.Name} rejected the script because the certificate allows only the approved script. Nothing was run on the host");
        var failed = host.Way.FirstOrDefault(next => next.Name == end.At) ?? host;
        if (HostKeys.Changed(failed, end.Said) is { } changed)
            return new ConnectorFailure(StepOutcome.NotRun, StepReason.HostKeyChanged, changed);
        var where = failed == host ? "" : $"its jump host {failed.Name}: ";
        var silence = end.WasSent
            ? $"the login shell of {host.User} exited with code {end.ExitCode} without reading the command"
            : "the SSH client exited without an error message";
        var advice = failed.Certificate && end.Said.Contains("Permission denied", StringComparison.Ordinal) ? CertificateAdvice : "";
        return new ConnectorFailure(
            StepOutcome.NotRun, StepReason.Unreachable, $"{host.Name} cannot be reached: {where}{ServerWords.Of(end.Said) ?? silence}{advice}");
    }

    /// <summary>Returns whether the host confirmed that none of the command's processes are still running.</summary>
    private static bool IsEnded(ConnectorCall call, Become? become, ConnectorEnd end) => become switch
    {
        { UsesShell: false } => end.Note == BecomeScript.Stopped,
        // The shell that kills the processes runs as the step's user, so it cannot kill processes that the command started with sudo.
        _ => end.WasPolite && !CommandAnalyzer.Analyze(call.Command, isOnHosts: true).Commands.Any(c => c.As is not null),
    };

    /// <summary>
    /// Returns the failure for a command that never ran because the host denied the switch to another user. Returns null if the command may
    /// have run.
    /// </summary>
    private static ConnectorFailure? Refusal(Become become, ConnectorCall call, ConnectorEnd end)
    {
        if (!end.Began)
            return end is { WasSent: true, ExitCode: not null } && BecomeRefusal.IsMeant(become, end.Said)
                ? BecomeRefusal.Failure(become, call, end.Said, null)
                : null;
        var isRefused = end.Note == BecomeScript.Refused
            || (end.Ended == 1 && !become.UsesShell && BecomeRefusal.IsProven(become, call.Host!.User, end));
        var isSudoRs = end.Report.StartsWith(SudoScript.CheckedSudoRs, StringComparison.Ordinal);
        return isRefused ? BecomeRefusal.Failure(become, call, end.Printed, end.LastWords is ['/', ..] path ? path : null, isSudoRs) : null;
    }

    private static PlannedHost HostOf(ConnectorCall call) =>
        call.Host ?? throw new ArgumentException("an SSH step requires a host", nameof(call));

    /// <summary>
    /// Returns the forced command for a login certificate: the launcher for this call on the target host, or <c>/bin/false</c> on a jump
    /// host.
    /// </summary>
    /// <param name="login">The host that the certificate is for.</param>
    public static string ForcedCommand(ConnectorCall call, PlannedHost login) =>
        login.Name == call.Host!.Name && new SshConnector().Launch(call) is var launch
            ? ApprovedScript.Launcher(launch.Input!, launch.EarlierInput)
            : "/bin/false";

    internal static ConnectorLogin Login(PlannedHost host) => new(host.Name, host.Address, host.Port, SshConfiguration.KeyOf(host))
    {
        NeedsCertificate = host.Certificate,
        Argv = ["ssh", "-F", $"{ConnectorLaunch.Folder}/{SshConfiguration.ConfigFile}", "-N", host.Name],
        Files = SshConfiguration.Files(host),
        MostTries = ServerWords.MostTries,
        Greeting = "SSH-",
    };
}
