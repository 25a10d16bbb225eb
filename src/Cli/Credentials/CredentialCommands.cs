using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Cli.Credentials;

/// <summary>
/// Implements <c>cavra credential</c> (see docs/guides/secrets.md). Secret values are read only from standard input and are never
/// returned.
/// </summary>
internal static class CredentialCommands
{
    private const int MinSecretLength = 4;
    private static readonly string[] Environments = ["dev", "staging", "prod"];

    internal static Command Create(CliContext context) =>
        new("credential", "Manage the credentials that runs use")
        {
            CreatePutCommand(context),
            CreateListCommand(context),
            CredentialLeasesCommand.Create(context),
            CreateRemoveCommand(context),
            CreateRekeyCommand(context),
        };

    private static Argument<string> CreateIdArgument() => new("ID") { Description = "Credential ID, as referenced in runbooks" };

    private static Command CreatePutCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var scope = new Option<string>("--scope")
        {
            Description = "Environment to set the value for. The values for other environments are not changed.",
            Required = true,
            HelpName = "dev|staging|prod",
        };
        scope.AcceptOnlyFromAmong(Environments);
        var capability = new Option<string?>("--capability")
        {
            Description = "Restrict the credential to workers that have this capability (a label in the worker's configuration)",
            HelpName = "NAME",
        };
        var vault = new VaultSourceOptions();
        var command = new Command(
            "put",
            "Create or update a credential\n"
                + "The secret value is read from standard input, unless you specify --vault-kv or --vault-database. Multiline values, such as key "
                + "files, are saved unchanged. The trailing newline is removed from single-line values."
        )
        {
            id,
            scope,
            capability,
            vault.Kv,
            vault.Database,
            vault.Mount,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var options = new CredentialsItemPutOptions { Scope = call.GetValue(scope), Capability = call.GetValue(capability) };
            vault.ApplyTo(options, call);
            using var value = options.Source is null ? await ReadSecretFromStdinAsync(context, call.CancellationToken) : null;
            using var body = value is null
                ? null
                : new ReadOnlyMemoryContent(value.Memory) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            var stored = await call.Client.Credentials[call.GetValue(id)].PutAsync(body, options, call.CancellationToken);
            PrintCredential(call, stored, "stored");
            return ExitCodes.Ok;
        });
    }

    private static Command CreateListCommand(CliContext context) =>
        new Command("list", "List credentials (values are never shown)").WithApiHandler(context, "admin", async call =>
        {
            var page = await call.Client.Credentials.GetAsync(new() { Limit = 200 }, call.CancellationToken);
            return call.Printer.PrintPage(
                page,
                $"no credentials; add one with: {CliExecutable.Name} credential put ID --scope dev < FILE",
                new("CREDENTIAL", credential => credential.CredentialId),
                new("SCOPE", credential => credential.Scope),
                new("MISSING", credential => FormatMissingEnvironments(page, credential)),
                new("CAPABILITY", credential => credential.Capability) { IsOptional = true },
                new("SOURCE", FormatSource),
                new("VERSION", c => c.Has(nameof(c.Version)) ? c.Version.ToText() : "") { IsOptional = true },
                new("UPDATED", credential => credential.UpdatedAt.ToLocalTimeText()),
                new("BY", credential => credential.UpdatedBy) { IsOptional = true }
            );
        });

    /// <summary>
    /// Lists the environments in which a credential has no value. A runbook that uses the credential is rejected in those environments.
    /// </summary>
    private static string FormatMissingEnvironments(CredentialPage page, Credential credential)
    {
        var credentials = page.Items;
        // The last credential on this page may have more scopes on the next page.
        if (page.NextCursor.Length > 0 && credentials[^1].CredentialId == credential.CredentialId) return "";
        var scopes = credentials.Where(c => c.CredentialId == credential.CredentialId).Select(c => c.Scope);
        return string.Join(", ", Environments.Except(scopes));
    }

    private static Command CreateRemoveCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var scope = new Option<string?>("--scope") { Description = "Remove only the value for this environment", HelpName = "dev|staging|prod" };
        scope.AcceptOnlyFromAmong(Environments);
        var dependents = new DependentReporter();
        var command = new Command("remove", "Remove a credential from one or all environments") { id, scope, dependents.YesOption };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var environment = call.GetValue(scope);
            var credential = call.Client.Credentials[call.GetValue(id)];
            var query = environment is null ? "" : $"?scope={environment}";
            await dependents.ConfirmAsync(call, call.GetValue(id), $"{credential.Path}/removal{query}");
            var removed = await credential.DeleteAsync(new() { Scope = environment }, call.CancellationToken);
            if (environment is not null || call.Printer.IsJson) PrintCredential(call, removed, "removed");
            else call.Printer.PrintLine($"{call.GetValue(id)} removed from all environments");
            return ExitCodes.Ok;
        });
    }

    private static Command CreateRekeyCommand(CliContext context) =>
        new Command("rekey",
            "Re-encrypt all saved credentials with the server's newest encryption key (see "
                + "docs/guides/key-rotation.md)").WithApiHandler(context, "admin", async call =>
        {
            // The route declares no idempotency key, but it is safe to repeat, and a key makes the client retry after a lost response.
            var request = new ApiCall(HttpMethod.Post, call.Client.Admin.Rekey.Path)
            {
                Body = new ApiRequest().ToContent(),
                IdempotencyKey = Guid.NewGuid().ToString("N"),
            };
            var result = await call.Api.SendAsync<RekeyAnswer>(request, call.CancellationToken);
            if (call.Printer.IsJson) call.Printer.PrintJson(result);
            else call.Printer.PrintLine($"Re-encrypted {result.Sealed} values with key {result.KeyId}.");
            if (result.Left == 0) call.Printer.PrintStatus("You can now remove the older keys: in each server's key file, keep only the last line.");
            else throw new CliFailureException(
                $"{result.Left} values could not be decrypted with this server's key file. See the server log for their IDs.");
            return ExitCodes.Ok;
        });

    private static async Task<SecretBuffer> ReadSecretFromStdinAsync(CliContext context, CancellationToken cancellationToken)
    {
        if (context.CanPrompt)
            throw new CliFailureException(
                $"the value cannot be typed at a terminal because it would appear on the screen. Redirect it from a file: {CliExecutable.Name} credential put ID "
                    + "--scope S < FILE",
                ExitCodes.Usage
            );
        SecretBuffer value;
        try
        {
            await using var input = context.OpenInput();
            // Allow two extra bytes for the trailing line ending, which is removed below.
            value = await SecretBuffer.ReadToEndAsync(input, SecretBuffer.MaxSecretBytes + 2, cancellationToken)
                ?? throw new CliFailureException($"the value is larger than {SecretBuffer.MaxSecretBytes} bytes.", ExitCodes.Usage);
        }
        catch (SecretMemoryException e)
        {
            throw new CliFailureException(e.Message);
        }

        TrimTrailingNewline(value);
        if (value.Length is >= MinSecretLength and <= SecretBuffer.MaxSecretBytes)
            return value;
        var problem =
            value.Length < MinSecretLength
                ? $"the value must be at least {MinSecretLength} characters long so that it can be masked in output."
                : $"the value is larger than {SecretBuffer.MaxSecretBytes} bytes.";
        value.Wipe();
        throw new CliFailureException(problem, ExitCodes.Usage);
    }

    // Strip the newline that `echo` appends to a password. Keep the final newline of a multiline value, because ssh rejects a key file
    // without it.
    private static void TrimTrailingNewline(SecretBuffer value)
    {
        if (value.GetSpan().TrimEnd("\r\n"u8).ContainsAny((byte)'\n', (byte)0))
            return;
        if (value.GetSpan().EndsWith("\n"u8))
            value.Truncate(value.Length - 1);
        if (value.GetSpan().EndsWith("\r"u8))
            value.Truncate(value.Length - 1);
    }

    private static string FormatSource(Credential credential) =>
        credential.Source switch
        {
            "vault_kv" => $"vault {credential.VaultMount}/{credential.VaultPath}#{credential.VaultField}",
            "vault_database" => $"vault {credential.VaultMount}/{credential.VaultPath}",
            var source => source,
        };

    private static void PrintCredential(ApiCommandContext call, Credential credential, string action)
    {
        if (call.Printer.IsJson)
            call.Printer.PrintJson(credential);
        else
            call.Printer.PrintLine(
                $"{credential.CredentialId} {action}: scope {credential.Scope}, {FormatSource(credential)}, version {credential.Version}"
            );
    }
}
