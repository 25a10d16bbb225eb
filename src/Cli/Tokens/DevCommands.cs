using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Tokens;

/// <summary>
/// Implements <c>cavra dev token</c>, which creates a token with any claims and signs it with the local data directory's development key.
/// </summary>
internal static class DevCommands
{
    internal static Command Create(CliContext context) => new("dev", "Create tokens for a development instance") { CreateTokenCommand(context) };

    private static Command CreateTokenCommand(CliContext context)
    {
        var subject = new Option<string>("--sub")
        {
            Description = "Name of the user or account that the token identifies (the `sub` claim)",
            Required = true,
            HelpName = "NAME",
        };
        var tenant = new Option<string>("--tenant") { Description = "Tenant ID", DefaultValueFactory = _ => "demo", HelpName = "TENANT" };
        var roles = CreateRepeatableOption("--role", "Role: viewer, operator, approver, admin or auditor (repeatable)");
        var groups = CreateRepeatableOption("--group", "Approver group that the user belongs to, such as sre or dba (repeatable)");
        var owner = new Option<string?>("--owner")
        {
            Description = "Person who owns the service account (service account tokens only). Approvals made with the token are attributed to "
                + "this person.",
            HelpName = "NAME",
        };
        var expires = CreateDurationOption("--expires-in", "Token lifetime; a negative value creates an expired token", "1h");
        var notBefore = CreateDurationOption("--not-before", "Delay before the token becomes valid", "0s");
        var audience = new Option<string?>("--aud") { Description = "Value of the token's audience (`aud`) claim (default: the audience that the instance expects)", HelpName = "AUD" };
        var issuerName = new Option<string?>("--iss") { Description = "Value of the token's issuer (`iss`) claim (default: the issuer that the instance expects)", HelpName = "ISS" };
        var keyId = new Option<string?>("--kid") { Description = "Key ID in the token header (default: the signing key's ID)", HelpName = "KID" };
        var command = new Command("token", "Print an access token (JWT) for a local development instance, signed with the instance's key")
        {
            subject, tenant, roles, groups, owner, expires, notBefore, audience, issuerName, keyId,
        };
        command.SetAction(parsed =>
        {
            using var issuer = LoadDevelopmentIssuer(context);
            var request = new DevelopmentTokenRequest
            {
                Subject = parsed.GetRequiredValue(subject),
                Tenant = parsed.GetRequiredValue(tenant),
                Roles = [.. parsed.GetValue(roles) ?? [], .. parsed.GetValue(groups) ?? []],
                Owner = parsed.GetValue(owner),
                ExpiresIn = parsed.GetRequiredValue(expires),
                NotBefore = parsed.GetRequiredValue(notBefore),
                Audience = parsed.GetValue(audience) ?? context.GetVariable("CAVRA_AUDIENCE") ?? DevelopmentTokenIssuer.DefaultAudience,
                Issuer = parsed.GetValue(issuerName) ?? context.GetVariable("CAVRA_ISSUER") ?? DevelopmentTokenIssuer.DefaultIssuer,
                KeyId = parsed.GetValue(keyId),
            };
            context.Out.WriteLine(issuer.CreateToken(request, context.Time));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static DevelopmentTokenIssuer LoadDevelopmentIssuer(CliContext context)
    {
        var data = ApiConnectionSettings.FindDataDirectory(context);
        var devFile = ApiConnectionSettings.FindDevFile(context);
        if (context.GetVariable("CAVRA_JWKS") is not null || (devFile is not null && devFile.Jwks != data.JwksFile))
            throw new CliFailureException("this instance uses an identity provider (CAVRA_JWKS). Get a token from that provider instead.");
        return DevelopmentTokenIssuer.LoadIfExists(data)
            ?? throw new CliFailureException(
                $"{data.Root} has no development key. Run `{context.CommandName} up` to create one, or set CAVRA_DATA to another data directory."
            );
    }

    private static Option<string[]> CreateRepeatableOption(string name, string description) =>
        new(name) { Description = description, AllowMultipleArgumentsPerToken = true, HelpName = "NAME" };

    private static Option<TimeSpan> CreateDurationOption(string name, string description, string defaultValue) => new(name)
    {
        Description = description + $" (default: {defaultValue})",
        HelpName = "DURATION",
        CustomParser = result =>
        {
            var text = result.Tokens.Count > 0 ? result.Tokens[0].Value : defaultValue;
            if (!CliDurationParser.TryParse(text, out var duration)) result.AddError(
                $"'{text}' is not a valid duration. Use a value such as 90s, 10m, 1h30m or 00:10:00.");
            return duration;
        },
        DefaultValueFactory = _ => CliDurationParser.TryParse(defaultValue, out var duration) ? duration : default,
    };
}
