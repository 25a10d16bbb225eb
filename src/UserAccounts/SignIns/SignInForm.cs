using Cavra.Actors.Operations;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Pages;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;

namespace Cavra.Actors.UserAccounts.SignIns;

/// <summary>
/// Asks for a passkey, or a password and a one-time code, for one purpose. The result counts only in the request that posts the form, so no
/// cookie or token can replace it.
/// </summary>
public sealed class SignInForm(
    UserAccountContext database, PasswordVerifier passwords, PasskeyVerifier passkeys, TicketProtector tickets, SignInAuditor audit,
    UserAccountOptions options, IRestoreHold restore)
{
    /// <summary>Renders forms that post to the page's own URL.</summary>
    /// <param name="user">The person who must sign in, or null for anyone.</param>
    /// <param name="purpose">Exactly what the sign-in confirms. The audit log records it.</param>
    /// <param name="label">The verb on the buttons.</param>
    public async Task<Html> RenderAsync(HttpContext context, UserAccount? user, string purpose, string label)
    {
        var offersPasskey = options.CanUsePasskeys
            && (user is null || await database.Passkeys.AnyAsync(p => p.UserId == user.Id, context.RequestAborted));
        var challenge = offersPasskey ? await passkeys.CreateChallengeAsync(context, user) : null;
        var ticket = tickets.Protect(challenge?.AssertionState ?? "", FormatTicketPurpose(user, purpose), TicketProtector.FormLifetime);
        var passkeyForm = CredentialFields.RenderPasskeyForm("get", challenge?.RequestOptionsJson, ticket, $"{label} with a passkey");
        if (user is { PasswordHash: null })
            return Html.Format($"""{passkeyForm}<p class="faint small">You have no password, so your browser must support passkeys.</p>""");

        return Html.Format($"""
            {passkeyForm}
            <form method="post" class="stack">
            {Html.ForHiddenField("ticket", ticket)}
            {RenderNameField(user)}
            <div class="field"><label for="password">Password</label>
            <input class="input" id="password" name="password" type="password" autocomplete="current-password" required></div>
            {CredentialFields.RenderCodeField("The six digits from your authenticator app.", isRequired: true)}
            <button class="button {(offersPasskey ? "" : "primary")}">{label}</button>
            </form>
            """);
    }

    /// <summary>Checks the posted form, which must have been rendered for the same person and purpose.</summary>
    public async Task<SignInOutcome> VerifyAsync(HttpContext context, UserAccount? user, string purpose)
    {
        var passkeyState = tickets.Unprotect<string>(context.GetField("ticket"), FormatTicketPurpose(user, purpose));
        if (passkeyState is null) return SignInOutcome.ExpiredForm;

        var outcome = context.GetField("credential").Length > 0
            ? await passkeys.VerifyAsync(context, passkeyState)
            : await passwords.VerifyAsync(context, user?.Subject ?? context.GetField("username").Trim().ToLowerInvariant());
        if (outcome.User is null) return outcome;
        if (user is not null && outcome.User.Id != user.Id) return SignInOutcome.WrongPasskey;
        if (await restore.CheckAsync(context.RequestAborted) is { } held)
        {
            await audit.RecordFailureAsync(context, outcome.User, "a restore waits for its confirmation");
            return SignInOutcome.ForFailure(held.Detail);
        }

        await audit.RecordAsync(context, outcome.User, "user.sign_in", $"{outcome.Method}: {purpose}");
        return outcome;
    }

    private static string FormatTicketPurpose(UserAccount? user, string purpose) => $"sign-in {user?.Id} {purpose}";

    private static Html RenderNameField(UserAccount? user)
    {
        if (user is not null) return CredentialFields.RenderKnownName(user.Subject);
        return Html.Format($"""
            <div class="field"><label for="username">Email or user name</label>
            <input class="input" id="username" name="username" autocomplete="username" autocapitalize="none" spellcheck="false" required autofocus></div>
            """);
    }
}
