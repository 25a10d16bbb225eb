using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.UserAccounts;
using Cavra.Actors.UserAccounts.OAuth;
using Cavra.Actors.UserAccounts.SignIns;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Gives the console and the CLI what they need to use built-in accounts.</summary>
internal sealed class BuiltInSignInService(AccessTokenService tokens, TokenValidator validator, UserAccountOptions options)
{
    public string SignInUrl => options.PublicUrl + BrowserSignInService.SignInPath;

    public string AccountUrl => options.PublicUrl + BrowserSignInService.AccountPath;

    public CliLoginAnswer CliLogin => new(options.Issuer, options.CliClientId, null, "offline_access", UserAccountOptions.CliRedirectUri, "consent");

    /// <summary>Returns a new token for the browser's sign-in, or no caller if it has none.</summary>
    public async Task<BrowserToken> CreateTokenAsync(HttpContext context)
    {
        var browser = context.RequestServices.GetRequiredService<BrowserSignInService>();
        if (await browser.FindAsync(context) is not { } signIn)
            return new BrowserToken(null, "") { IsDisabled = await browser.IsDisabledAsync(context) };
        var token = tokens.CreateConsoleToken(signIn);
        return new BrowserToken(await validator.FindCallerAsync(token, context.RequestAborted), token);
    }

    public Task SignOutAsync(HttpContext context) => context.RequestServices.GetRequiredService<BrowserSignInService>().SignOutAsync(context);
}
