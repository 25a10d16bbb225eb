using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Login;

/// <summary>Supplies the bearer token of a saved context and refreshes it when it expires.</summary>
internal sealed class SavedLogin(CliContext context, SavedContext saved, SavedTokens tokens)
{
    // Refresh early, so that a token does not expire on its way to the server.
    private static readonly TimeSpan RefreshMargin = TimeSpan.FromSeconds(10);
    private readonly Lock _lock = new();
    private volatile SavedTokens _tokens = tokens;
    private Task<SavedTokens>? _signIn;

    internal string ContextName => saved.Name;

    internal Task<string> GetTokenAsync(CancellationToken cancellationToken)
    {
        var current = _tokens;
        var canRenew = current.Refresh is not null || (saved.Client is not null && TerminalPrompt.IsAvailable(context));
        return canRenew && current.ExpiresAt - RefreshMargin <= context.Time.GetUtcNow()
            ? RenewTokenAsync(current.Bearer, isRejected: false, cancellationToken)
            : Task.FromResult(current.Bearer);
    }

    /// <summary>
    /// Replaces a rejected token. Identity providers revoke the whole login if a single-use refresh token is sent twice, so the
    /// refresh runs under the store's lock, and is skipped if another process has already saved a newer token.
    /// </summary>
    /// <exception cref="LoginRequiredException">The login has expired or was revoked.</exception>
    /// <exception cref="ApiUnreachableException">The identity provider is unavailable. The login is kept.</exception>
    internal Task<string> RenewTokenAsync(string staleToken, CancellationToken cancellationToken) =>
        RenewTokenAsync(staleToken, isRejected: true, cancellationToken);

    internal LoginRequiredException CreateExpiredError(string serverDetail = "") => new(
        $"your login to {ServerUrlParser.Format(saved.Server)} has expired or was revoked. Run `{FormatLoginCommand(context, saved)}`."
            + (serverDetail.Length > 0 ? "\n  " + serverDetail : ""));

    /// <summary>Returns the command that logs in to a context again.</summary>
    internal static string FormatLoginCommand(CliContext context, SavedContext saved)
    {
        var isEmergency = saved.Tokens?.Bearer.StartsWith("emergency.", StringComparison.Ordinal) == true;
        var option = saved.Client is null && !isEmergency ? " --with-token" : "";
        return $"{context.CommandName} login --context {ShellQuoting.Quote(saved.Name)}{option}";
    }

    // Parallel requests share one sign-in.
    private Task<SavedTokens> SignInOnceAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_signIn is not { IsCompleted: false }) _signIn = new LoginCommand(context).SignInAgainAsync(saved, cancellationToken);
            return _signIn;
        }
    }

    private async Task<string> RenewTokenAsync(string staleToken, bool isRejected, CancellationToken cancellationToken)
    {
        var renewed = await new ContextStore(context).UpdateAsync(async list =>
        {
            // The context may have been deleted, or replaced by a login to another server or as another user.
            if (list.Find(saved.Name) is not { Tokens: { } stored } current
                || current.Server != saved.Server || current.User != saved.User || current.Tenant != saved.Tenant) return null;
            if (stored.Bearer != staleToken && !(stored.ExpiresAt <= context.Time.GetUtcNow())) return stored;
            if (stored.Refresh is null || current.Client is null) return null;
            using var client = new OAuthClient(current.Client, context.Time, current.CaPem);
            return current.Tokens = await client.RefreshAsync(stored);
        }, cancellationToken);
        // A rejected token is renewed within a request, whose timeout is too short for a sign-in.
        if (renewed is null && !isRejected && saved.Client is not null && TerminalPrompt.IsAvailable(context))
            renewed = await SignInOnceAsync(cancellationToken);
        _tokens = renewed ?? throw CreateExpiredError();
        return isRejected && renewed.RefreshProblem is { } problem
            ? throw CreateExpiredError("It cannot be refreshed, because " + problem)
            : renewed.Bearer;
    }
}

/// <summary>Thrown when the user must run <c>cavra login</c> before the command can succeed.</summary>
internal sealed class LoginRequiredException(string message) : CliFailureException(message);
