using System.Diagnostics;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Checks which commands sudo allows on a host. Logs in as the host's inventory user with the local OpenSSH client and the current user's
/// keys.
/// </summary>
/// <param name="options">Additional <c>ssh</c> arguments, such as a configuration file.</param>
internal sealed class HostLogin(CliContext context, JsonElement host, IReadOnlyList<string> options)
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);

    /// <summary>Returns the rules updated with the results from the host, or null and an error message if the login failed.</summary>
    internal async Task<(IReadOnlyList<HostRight>? Rights, string Problem)> Ask(IReadOnlyList<HostRight> rights)
    {
        var keys = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(keys, string.Concat(host.Items("host_keys").Select(k => $"{host.Text("name")} {JsonRead.Shown(k)}\n")));
            var (output, error) = await Run(keys, Script(rights));
            var answers = output.Split('\n').Where(l => l.StartsWith("right ", StringComparison.Ordinal)).Select(l => l.Split(' ', 4)).ToList();
            if (answers.Count != rights.Count) return (null, error.Trim().Split('\n')[^1]);
            return ([.. rights.Zip(answers, (right, answer) => right with
            {
                Path = answer[3].StartsWith('/') ? answer[3] : null,
                IsSudoRs = output.Split('\n').Any(line => line.StartsWith("sudo-rs", StringComparison.Ordinal)),
                IsAllowed = answer[2] switch { "0" => true, "1" => false, _ => null },
            })], "");
        }
        finally
        {
            File.Delete(keys);
        }
    }

    // The script only lists permissions with `sudo -l`. It does not run the commands.
    private string Script(IReadOnlyList<HostRight> rights)
    {
        var isAsked = host.Text("become_method") != "doas" && host.Text("become_credential").Length == 0;
        var script = new StringBuilder("PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin\nsudo -V </dev/null 2>&1 | grep '^sudo-rs'\n");
        foreach (var (number, right) in rights.Index())
        {
            var words = right.Command.Shell ? ["/bin/sh"] : right.Command.Argv;
            var folder = AllowingLine.GetInputFolder(host.Text("user"), right.Account, right.Command);
            var command = ShellQuoting.FormatCommand(words.Select(w => w.Replace(InputFile.Folder, folder, StringComparison.Ordinal)));
            var list = $"sudo -n -l -u {ShellQuoting.Quote(right.Account)} -- {command} </dev/null >/dev/null 2>&1; said=$?\n";
            script.Append(isAsked ? list : "said=2\n");
            script.Append(CultureInfo.InvariantCulture, $"printf 'right {number} %s %s\\n' \"$said\" \"$(command -v {ShellQuoting.Quote(words[0])})\"\n");
        }

        return script.ToString();
    }

    private async Task<(string Output, string Error)> Run(string keys, string script)
    {
        string[] arguments =
        [
            .. options, "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "StrictHostKeyChecking=yes", "-o", "UserKnownHostsFile=" + keys,
            "-o", "HostKeyAlias=" + host.Text("name"), "-o", "HostName=" + host.Text("address"), "-p", host.Text("port"), "-l", host.Text("user"),
            host.Text("name"), "/bin/sh",
        ];
        var start = new ProcessStartInfo("ssh", arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
        limit.CancelAfter(Longest);
        using var process = Process.Start(start)!;
        try
        {
            var (output, error) = (process.StandardOutput.ReadToEndAsync(limit.Token), process.StandardError.ReadToEndAsync(limit.Token));
            await process.StandardInput.WriteAsync(script);
            process.StandardInput.Close();
            return (await output, await error);
        }
        catch (IOException)
        {
            return ("", await process.StandardError.ReadToEndAsync(limit.Token));
        }
        catch (OperationCanceledException) when (!context.Stop.IsCancellationRequested)
        {
            return ("", $"no response within {Longest.TotalSeconds:0} s");
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }
}
