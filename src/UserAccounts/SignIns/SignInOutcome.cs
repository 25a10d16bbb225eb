using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Pages;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.UserAccounts.SignIns;

/// <summary>The result of checking a person's credentials.</summary>
/// <param name="User">The person, or null if the check failed.</param>
/// <param name="Method"><c>password</c> or <c>passkey</c>.</param>
public sealed record SignInOutcome(UserAccount? User, string Method)
{
    public Html Problem { get; private init; }

    public int Status { get; private init; } = StatusCodes.Status200OK;

    internal static SignInOutcome WrongPassword { get; } =
        ForFailure("The name, password or code is incorrect. Each code works once, so you may need to wait for the next one.");

    internal static SignInOutcome WrongPasskey { get; } = ForFailure("This passkey was not accepted. Try another passkey or your password.");

    internal static SignInOutcome ExpiredForm { get; } = ForFailure("This form has expired. Try again.");

    internal static SignInOutcome RateLimited { get; } = ForFailure(
        "Too many attempts. Wait 15 minutes, or use a passkey or another browser in which you have signed in before.",
        StatusCodes.Status429TooManyRequests);

    internal static SignInOutcome ForFailure(string message, int status = StatusCodes.Status403Forbidden) =>
        new(null, "") { Problem = Html.ForProblem(message), Status = status };
}
