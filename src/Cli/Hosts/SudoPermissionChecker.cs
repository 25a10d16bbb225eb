using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using InventoryHost = Cavra.Actors.Client.Models.InventoryHost;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Checks which commands sudo allows on a host. Logs in as the host's inventory user with the local OpenSSH client and the current user's
/// keys.
/// </summary>
/// <param name="sshOptions">Additional <c>ssh</c> arguments, such as a configuration file.</param>
internal sealed class SudoPermissionChecker(CliContext context, InventoryHost host, IReadOnlyList<string> sshOptions)
{
    private static readonly TimeSpan SshTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the rules updated with the results from the host, or null and an error message if the login failed.</summary>
    internal async Task<(IReadOnlyList<RequiredSudoRule>? Rights, string Problem)> CheckRulesAsync(IReadOnlyList<RequiredSudoRule> rules)
    {
        var knownHostsFile = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(knownHostsFile,
                string.Concat(host.HostKeys.Select(key => $"{host.Name} {key}\n")));
            var (output, error) = await RunScriptOverSshAsync(knownHostsFile, BuildCheckScript(rules));
            var results = output.Split('\n').Where(l => l.StartsWith("right ", StringComparison.Ordinal)).Select(l => l.Split(' ', 4)).ToList();
            if (results.Count != rules.Count) return (null, error.Split('\n')[^1]);
            return ([.. rules.Zip(results, (rule, result) => rule with
            {
                ProgramPath = result[3].StartsWith('/') ? result[3] : null,
                IsSudoRs = output.Split('\n').Any(line => line.StartsWith("sudo-rs", StringComparison.Ordinal)),
                IsAllowed = result[2] switch { "0" => true, "1" => false, _ => null },
            })], "");
        }
        finally
        {
            File.Delete(knownHostsFile);
        }
    }

    // The script only lists permissions with `sudo -l`. It does not run the commands.
    private string BuildCheckScript(IReadOnlyList<RequiredSudoRule> rules)
    {
        var canQuerySudo = host.BecomeMethod != "doas" && host.BecomeCredential.Length == 0;
        var script = new StringBuilder("PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin\nsudo -V </dev/null 2>&1 | grep '^sudo-rs'\n");
        foreach (var (number, rule) in rules.Index())
        {
            var argv = rule.Command.Shell ? ["/bin/sh"] : rule.Command.Argv;
            var folder = SudoRuleFormatter.GetInputFolder(host.User, rule.RunAsUser, rule.Command);
            var command = ShellQuoting.FormatCommand(argv.Select(w => w.Replace(InputFile.Folder, folder, StringComparison.Ordinal)));
            var listCommand = $"sudo -n -l -u {ShellQuoting.Quote(rule.RunAsUser)} -- {command} </dev/null >/dev/null 2>&1; said=$?\n";
            script.Append(canQuerySudo ? listCommand : "said=2\n");
            script.Append(
                CultureInfo.InvariantCulture, $"printf 'right {number} %s %s\\n' \"$said\" \"$(command -v {ShellQuoting.Quote(argv[0])})\"\n");
        }

        return script.ToString();
    }

    private IEnumerable<string> ListInventoryOptions()
    {
        var values = TargetApiConverter.ReadValues(HostFieldDefinitions.SshOptions, ApiValue.From(host));
        return HostFieldDefinitions.SshOptions.Where(option => values.ContainsKey(option.Name))
            .SelectMany(option => new[] { "-o", $"{option.Keyword}={SshOptionField.FormatValue(values[option.Name])}" });
    }

    private async Task<(string Output, string Error)> RunScriptOverSshAsync(string knownHostsFile, string script)
    {
        string[] arguments =
        [
            .. sshOptions, "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "StrictHostKeyChecking=yes", "-o",
            "UserKnownHostsFile=" + knownHostsFile,
            "-o", "HostKeyAlias=" + host.Name, "-o", "HostName=" + host.Address, "-p", host.Port.ToText(), "-l", host.User,
            .. ListInventoryOptions(),
            host.Name, "/bin/sh",
        ];
        var result = await new ProgramRunner(context.CancellationToken, SshTimeout).RunAsync(["ssh", .. arguments], script);
        if (result.Outcome == ProgramOutcome.NotStarted) throw new CliFailureException($"{result.Error}. Install the OpenSSH client.");
        if (result.Outcome == ProgramOutcome.TimedOut) return ("", $"no response within {SshTimeout.TotalSeconds:0} s");
        // The output is not trimmed, because the last field of a line is empty if the host lacks the program.
        return (Encoding.UTF8.GetString(result.OutputBytes), result.Error);
    }
}
