using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Privacy;

/// <summary>
/// Decides whether a command can print what not everyone may read. This protects against accidents only, because a requester can always
/// publish what they have read.
/// </summary>
internal sealed class PrivateOutputRule(PolicyQuestion question, PolicyData data, CommandAnalysisResult facts)
{
    // These tell root nothing that they would not tell everyone.
    private static readonly FrozenSet<string> PublicPrograms = WordSet.FromText("""
        (write) : [ basename cd date dirname doas dpkg echo expr false hostname id lsb_release mktemp nproc pgrep pidof printf pwd read seq set sudo
        test tr true uname which whoami
        """);

    // These report only what they did. Colleagues need such messages to understand a failed change.
    private static readonly FrozenSet<string> QuietPrograms = WordSet.FromText("""
        chgrp chmod chown cp exit groupadd groupdel install kill killall ln mkdir mv pkill reboot rm rmdir sleep sync tee touch truncate umask useradd
        userdel usermod
        """);

    private static readonly FrozenSet<string> Managers = WordSet.FromText("apt apt-get dnf docker docker-compose git podman service systemctl yum");

    private static readonly FrozenSet<string> QuietVerbs = WordSet.FromText("""
        autoremove checkout clone daemon-reload disable down enable fetch install is-active is-enabled prune pull reload reload-or-restart remove reset
        restart start stop switch try-restart up update upgrade
        """);

    private static readonly FrozenSet<string> ContainerClients = WordSet.FromText("docker docker-compose kubectl oc podman");

    private static readonly FrozenSet<string> UserSwitchers = WordSet.FromText("pkexec run0 runuser setpriv su");

    /// <summary>Whether any part of the command runs as root, or as another user than the login's.</summary>
    public bool UsesPrivileges => IsPrivileged(question, data) || facts.Commands.Any(SwitchesUser);

    /// <summary>Whether the command searches the files below a directory of a host, where it could meet a credential file.</summary>
    public bool SearchesFiles => question.IsOnHosts && facts.Commands.Any(IsSearch);

    /// <summary>Creates one rule for the command, and one for each script of its folder that it may start.</summary>
    public static IEnumerable<PrivateOutputRule> ForCommand(PolicyQuestion question, PolicyData data, FolderIndex? folder)
    {
        yield return new(question, data, question.AnalyzeCommand(data));
        foreach (var script in folder is null ? [] : FolderScriptRule.ListScripts(question, folder, data))
            yield return new(script.Question ?? question, data, script.Facts);
    }

    /// <summary>Returns whether the whole command is privileged. A root login is, unless the policy lets it read like any other.</summary>
    public static bool IsPrivileged(PolicyQuestion question, PolicyData data)
    {
        var isRootOrdinary = question.Profile == EnvironmentProfile.DevFlex
            || data.Settings is { ShouldAutoApproveReads: true, ProtectsRootLogins: false };
        return question.BecomeUser is not null || (question.HasRootLogin && !isRootOrdinary);
    }

    /// <summary>Returns whether the command prints nothing, or only what is piped into it.</summary>
    public static bool IsPublic(AnalyzedCommand command) => PublicPrograms.Contains(command.Program)
        || (FileOperandCatalog.IsPrinter(command.Program) && !FileOperandCatalog.IsRecursive(command)
            && FileOperandCatalog.SplitArguments(command).Operands.Count == 0);

    public bool CanPrintPrivateData() => PrintsWithPrivileges() || facts.Commands.Any(EntersPrivateStore) || PrintsCredentials();

    private static bool SwitchesUser(AnalyzedCommand command) =>
        command.BecomeUser is not null || command.Program is "sudo" or "doas" || UserSwitchers.Contains(command.Program);

    private static bool IsSearch(AnalyzedCommand command) => command.Program == "git"
        ? HasArgument(command, "grep")
        : command.Program != "tar" && FileOperandCatalog.IsPrinter(command.Program) && FileOperandCatalog.IsRecursive(command);

    private static bool HasArgument(AnalyzedCommand command, params string[] texts) => command.Arguments.Any(word => texts.Contains(word.Text));

    private static bool IsQuiet(AnalyzedCommand command)
    {
        if (command.Origin == CommandOrigin.StepShell || IsPublic(command))
            return true;
        if (HasArgument(command, "/dev/stdout", "/dev/stderr", "/dev/fd/1", "/proc/self/fd/1"))
            return false;
        if (Managers.Contains(command.Program))
            return command.Arguments.Any(word => QuietVerbs.Contains(word.Text)) && !HasArgument(command, "run", "logs", "log", "show", "diff");
        return command.Program switch
        {
            "sed" => command.Arguments.Any(word => word.Text is ['-', 'i', ..] or "-Ei" or "-ri" or "--in-place"),
            "find" => HasArgument(command, "-delete") && !HasArgument(command, "-print", "-print0", "-printf", "-ls"),
            "nginx" => HasArgument(command, "-t", "-s") && !HasArgument(command, "-T"),
            _ => QuietPrograms.Contains(command.Program),
        };
    }

    private bool PrintsWithPrivileges()
    {
        if (!UsesPrivileges)
            return false;
        if (!IsPrivileged(question, data))
        {
            var hasComputedProgram = facts.Opaque.Any(part => part.Kind == OpaqueCommandKinds.DynamicProgram);
            return hasComputedProgram || facts.Commands.Where(SwitchesUser).Any(command => !IsQuiet(command));
        }

        var paths = new ScriptPathResolver(question.Command, facts, question.WorkingDirectory, question.IsOnHosts);
        return facts.Opaque.Count > 0 || !facts.Commands.All(IsQuiet) || paths.ListRedirectedInputs().Any();
    }

    private bool EntersPrivateStore(AnalyzedCommand command) => SensitiveReadRule.DatabaseClients.Contains(command.Program)
        || (ContainerClients.Contains(command.Program) && HasArgument(command, "exec", "attach", "debug"))
        || (question.IsOnHosts && ContainerSecretDetector.ReadsKubernetesSecret(command))
        || ContainerSecretDetector.ShowsComposeValues(command);

    /// <summary>A sourced file prints nothing by itself, and its values are masked.</summary>
    private bool PrintsCredentials()
    {
        var readers = facts.Commands.Where(command => command.Program is not ("source" or ".") && (IsPublic(command) || !IsQuiet(command)));
        return CredentialReadFinder.FindRead(question, new([.. readers], facts.Opaque, facts.Functions), data) is not null;
    }
}
