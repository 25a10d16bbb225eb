using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Kubernetes.Typed;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Clouds;
using Cavra.Actors.Cli.Wrap.Processes;

namespace Cavra.Actors.Cli.Wrap.Keys;

/// <summary>Warns about the logins that an agent could use instead of the drop-ins. It reads no key.</summary>
internal static class ReachableKeyWarner
{
    private const string AdvicePath = "/docs/guides/ai-agents.html#keep-keys-away-from-an-agent";

    private static readonly TimeSpan SshAgentTimeout = TimeSpan.FromSeconds(3);

    /// <param name="wrapped">The programs that have a drop-in.</param>
    internal static async Task WarnAsync(ApiCommandContext call, KeyVariables keys, string[] wrapped)
    {
        if (keys.Replacements.Count > 0)
        {
            call.Printer.PrintStatus(
                $"cavra: removed the keys and passwords in {string.Join(", ", keys.Replacements.Keys)}. To pass one on, add --keep-env NAME.");
        }

        if (keys.Kept.Count > 0)
            Warn(call, $"the agent can use {string.Join(", ", keys.Kept)} without Cavra");
        if (KeyFileFinder.List(call.Context) is [_, ..] files)
            Warn(call, $"the agent can read {string.Join(", ", files)}, and use any key there without Cavra");
        if (CloudPrograms.WellKnown.Except(wrapped).Where(name => RealPrograms.Find(call.Context, name) is not null).ToList() is [_, ..] others)
            Warn(call, $"none of your clouds lists {string.Join(", ", others)}, so such calls do not go through Cavra");
        if (HasSavedLogin(call.Context))
            Warn(call, "the agent can read your saved Cavra login, and act as you with it");
        if (await HasLoadedKeyAsync(call))
            Warn(call, "your SSH agent has a key loaded, which the agent can use without Cavra");
    }

    private static void Warn(ApiCommandContext call, string problem) =>
        call.Printer.PrintStatus($"cavra: warning: {problem}. See {call.Api.Target.GetConsoleUrl(AdvicePath)}");

    private static bool HasSavedLogin(CliContext context)
    {
        try
        {
            return new ContextStore(context).Read().Contexts.Exists(saved => saved.Tokens is not null);
        }
        catch (Exception error) when (error is CliFailureException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static async Task<bool> HasLoadedKeyAsync(ApiCommandContext call)
    {
        if (call.Context.GetVariable("SSH_AUTH_SOCK") is null || ProgramFinder.Find(call.Context, "ssh-add") is null)
            return false;
        using var timeout = new CancellationTokenSource(SshAgentTimeout, call.Context.Time);
        try
        {
            return (await LocalProgram.RunQuietlyAsync(call with { CancellationToken = timeout.Token }, "ssh-add", ["-l"], [])).ExitCode == 0;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
