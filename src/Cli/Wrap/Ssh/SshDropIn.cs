using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Wrap.Ssh;

/// <summary>Translates a call of ssh.</summary>
internal static class SshDropIn
{
    /// <summary>Returns whether the call makes no connection, or is git's transport.</summary>
    internal static bool IsOffline(string[] words)
    {
        var operands = new List<string>();
        var options = SshArguments.Split(words, isScp: false, operands);
        if (options.Exists(option => option.Letter is 'G' or 'Q' or 'V'))
            return true;
        var command = string.Join(' ', operands.Skip(1));
        return PlainCommandParser.Parse(command) is ["git-upload-pack" or "git-receive-pack" or "git-upload-archive", _]
            or ["git-lfs-authenticate" or "git-lfs-transfer", _, "upload" or "download"];
    }

    internal static async Task<WrappedCall> TranslateAsync(CallContext context, string[] words)
    {
        var arguments = SshArguments.Parse(words, isScp: false);
        if (arguments.Operands is not [var destination, ..])
            throw new CliFailureException("use: ssh HOST COMMAND");

        // The real ssh also joins the words without quoting them.
        var command = string.Join(' ', arguments.Operands.Skip(1)).Trim();
        if (command.StartsWith("rsync --server", StringComparison.Ordinal))
            throw new CliFailureException($"rsync cannot work through Cavra, so nothing was sent. Use: {CliExecutable.Name} cp FILE HOST:PATH");

        var host = await HostMapper.FindAsync(context, destination, arguments);
        var mayRead = !arguments.HasNoInput && (command.Length == 0 || StdinRules.MayReadStdin(command));

        // A login is refused without input, so like a read, it waits only for a running producer.
        var reader = command.Length == 0 ? "cat" : command;
        var (input, lateInput) = mayRead ? await context.OpenInputAsync(reader) : (PipedData.Empty, null);
        var startsShell = command is "" or "bash" or "bash -s";
        if (startsShell)
            (command, input) = ReadScript(input, host.Name);
        var request = new CommandOfHandRequest { Command = command, Hosts = [host.Name], InferRollback = true };
        if (startsShell && input.IsEmpty)
            request.Private = true;
        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, ["ssh", host.Name, command]);
        var call = new WrappedCall(context.SelectTicket(host.Environment), fingerprint, () => Task.FromResult(request)) { LateInput = lateInput };
        return await call.WithStreamsAsync(context, request, input);
    }

    /// <summary>Returns the command and the remaining input of a call that starts a shell.</summary>
    private static (string Command, PipedData Input) ReadScript(PipedData input, string host)
    {
        if (input.IsEmpty)
        {
            throw CliFailureException.WithCode(
                "needs_terminal", $"Cavra opens no terminal, so nothing was sent. Add a command, or use: {CliExecutable.Name} shell {host}");
        }

        // Policy and previews can read a script only if it is the command itself.
        return Sessions.PipedInput.DecodeText(input.Start) is { Length: <= Actors.Runbooks.AdHocCommand.MaxTextLength } script
            ? (script, PipedData.Empty)
            : ("bash", input);
    }
}
