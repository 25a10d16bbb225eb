using System.CommandLine;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Workers;

/// <summary>Implements <c>cavra worker join</c>. The token is never an argument, so it stays out of process lists and shell history.</summary>
internal static class WorkerJoinCommand
{
    private static readonly TimeSpan PastePause = TimeSpan.FromMilliseconds(500);

    internal static Command Create(CliContext context)
    {
        var file = new Option<string?>("--token-file") { Description = "File that contains the token", HelpName = "FILE" };
        var folder = new Option<string?>("--out")
        {
            Description = "Write the worker's key, certificates and settings to this directory, and start no service",
            HelpName = "DIR",
        };
        var force = new Option<bool>("--force") { Description = "Replace the key of an existing worker with the same name" };
        var command = new Command("join", "Enroll and start a worker on this machine\nPaste a token from `cavra worker token`, or pipe it in.")
        {
            file, folder, force,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var target = parsed.GetValue(folder) is { } path ? Path.GetFullPath(path, context.CurrentDirectory) : null;
            // Check before the prompt, so that problems are reported before the user pastes a token.
            if (target is null) WorkerMachineValidator.CheckPrerequisites();
            var token = WorkerJoinToken.Parse(await ReadTokenAsync(context, parsed.GetValue(file), cancellationToken))
                ?? throw CliFailureException.WithCode(
                    ApiError.JoinTokenInvalid, "this is not a complete join token. Copy the whole output of `cavra worker token`.", ExitCodes.Usage);
            await WorkerJoiner.JoinAsync(context, token, target, parsed.GetValue(force), cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    // Copying often breaks the token into lines. The shell would run any that stay unread, and keep them in its history.
    private static string ReadPastedLines()
    {
        var text = "";
        do text += AnswerReader.ReadWithoutEcho() + "\n";
        while (text.Length < WorkerJoinToken.MaxLength && WorkerJoinToken.Parse(text) is null
            && SpinWait.SpinUntil(() => Keyboard.HasKey, PastePause));
        return text;
    }

    internal static async Task<string> ReadTokenAsync(CliContext context, string? file, CancellationToken cancellationToken)
    {
        if (file is null && context.CanPrompt && !context.HasPipedInput())
        {
            // Polling the keyboard turns off the terminal's echo, which must happen before the prompt invites a paste.
            _ = Keyboard.HasKey;
            await context.Error.WriteAsync("Join token (not shown): ");
            // Reading from the console ignores cancellation, so Ctrl-C would have no effect on this thread.
            var pasted = await Task.Run(ReadPastedLines, cancellationToken).WaitAsync(cancellationToken);
            await context.Error.WriteLineAsync();
            return pasted;
        }

        try
        {
            using var fileReader = file is null or "-" ? null : new StreamReader(Path.GetFullPath(file, context.CurrentDirectory));
            var buffer = new char[WorkerJoinToken.MaxLength];
            return new string(buffer, 0, await (fileReader ?? context.In).ReadBlockAsync(buffer, cancellationToken));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The value is not repeated, because it may be the token itself.
            throw CliFailureException.WithCode(
                "answer_invalid", "--token-file must be the path of a readable file that contains the token.", ExitCodes.Usage);
        }
    }
}
