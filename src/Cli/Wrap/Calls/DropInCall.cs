using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Cli.Wrap.State;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>The entry point of a drop-in. Whatever keeps a call from its result exits with 255, and stops its script's changes.</summary>
internal sealed class DropInCall(CliContext console, string program, string[] arguments)
{
    /// <summary>The first argument with which a drop-in starts the CLI. It is no public command.</summary>
    internal const string Argument = "--drop-in";

    internal const int FailureExitCode = 255;

    private readonly WrapFolder _folder = new(console.GetVariable(WrapFolder.Variable) ?? "/nonexistent");

    /// <summary>Why a failure that is not Cavra's own stops the script, or null if it does not.</summary>
    private string? FailureCause => DropIns.Find(program).StopsScriptOnFailure ? $"a call of {program} failed" : null;

    internal async Task<int> RunAsync()
    {
        RealPrograms.LeaveWrapper();
        string? script = null;
        try
        {
            if (DropIns.Find(program).IsOffline(arguments))
                throw RealPrograms.Execute(console, program, arguments);
            if (DropIns.Find(program).RunLocally?.Invoke(console, arguments) is { } localExitCode)
                return localExitCode;
            var settings = _folder.FindSettings()
                ?? throw new CliFailureException($"nothing was sent, because `cavra wrap` has ended, or {WrapFolder.Variable} was not passed on.");
            var ancestry = new CallAncestry(settings);
            script = ancestry.FindScript();
            var exitCode = await SendAsync(settings, ancestry, script);
            if (exitCode != ExitCodes.Ok)
                StopScript(script, FailureCause);
            return exitCode;
        }
        catch (ProgramFailureException failure)
        {
            StopScript(script, FailureCause);
            await console.Error.WriteLineAsync($"{program}: {TerminalTextEscaper.EscapeLine(failure.Message)}");
            return failure.ExitCode;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // Even after an unexpected error, the script must not take the failure for an answer.
            var message = error is OperationCanceledException ? "the call was interrupted before it had a result." : AdaptAdvice(error.Message);
            var cause = error is NoResultException { Cause: var stated } ? stated : $"a call of {program} was refused or had no result";
            StopScript(script, cause ?? FailureCause);
            await console.Error.WriteLineAsync($"cavra: {program}: {TerminalTextEscaper.EscapeMultiline(message)}");
            return FailureExitCode;
        }
    }

    private static string AdaptAdvice(string message) => message.Replace("add --no-stdin", "add </dev/null", StringComparison.Ordinal);

    private void StopScript(string? script, string? cause)
    {
        try
        {
            if (script is not null && cause is not null)
                _folder.Update(ledger => ledger.StoppedScripts.TryAdd(script, cause));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Without the ledger, no change can be sent either.
        }
    }

    private async Task<int> SendAsync(WrapSettings settings, CallAncestry ancestry, string script)
    {
        using var deadline = new CancellationTokenSource(
            settings.CallTimeoutSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : Timeout.InfiniteTimeSpan, console.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(console.CancellationToken, deadline.Token);
        var silent = console with { Out = TextWriter.Null, Error = TextWriter.Null, CanPrompt = false, IsTerminal = false, IsErrorTerminal = false };
        using var client = new ApiClient(Connect(settings), console.Delay, reportRetry: null, console.Time);
        client.VersionCheck.Enable(console);
        var api = new ApiCommandContext(silent, client, new(silent, isJson: false), new Command(program).Parse([]), stop.Token);
        var context = new CallContext(console, api, _folder, settings, script);
        var call = await DropIns.Find(program).TranslateAsync(context, arguments);
        return await new CallRunner(context, call, ancestry).RunAsync();
    }

    /// <summary>A call that has lost its token must not fall back to a saved login, which would make an agent act as its person.</summary>
    private ApiConnectionSettings Connect(WrapSettings settings)
    {
        if (settings.Context is { } name)
            return new ConnectionResolver(console, new(settings.Api, null, null, name), "operator").Resolve();
        var token = console.GetVariable("CAVRA_TOKEN")
            ?? throw new CliFailureException("CAVRA_TOKEN is not set, so nothing was sent. Let the agent or script pass it on to its commands.");
        return new(new Uri(settings.Api), token) { TokenOrigin = "CAVRA_TOKEN", CaPem = settings.CaPem };
    }
}

/// <summary>A call has a run, but not the program's result.</summary>
/// <param name="cause">Why the script can make no more changes, as a clause. Null if it can.</param>
internal sealed class NoResultException(string message, string? cause) : CliFailureException(message)
{
    internal string? Cause => cause;
}
