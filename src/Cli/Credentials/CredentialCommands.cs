using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Cli.Credentials;

/// <summary>
/// Implements <c>cavra credential</c> (see docs/guides/credentials.md). Secret values are read only from standard input and are never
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

    private static string GetCredentialPath(string id) => "/api/v1/credentials/" + Uri.EscapeDataString(id);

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
            var source = vault.ToQuery(call);
            var query = $"?scope={call.GetValue(scope)}{FormatQueryParameter("capability", call.GetValue(capability))}{source}";
            using var value = source.Length == 0 ? await ReadSecretFromStdinAsync(context, call.CancellationToken) : null;
            using var body = value is null
                ? null
                : new ReadOnlyMemoryContent(value.Memory) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            var stored = await call.Api.SendAsync(HttpMethod.Put, GetCredentialPath(call.GetValue(id)) + query, body, call.CancellationToken);
            PrintCredential(call, stored, "stored");
            return ExitCodes.Ok;
        });
    }

    private static Command CreateListCommand(CliContext context) =>
        new Command("list", "List credentials (values are never shown)").WithApiHandler(context, "admin", async call =>
        {
            var page = await call.Api.GetAsync("/api/v1/credentials?limit=200", call.CancellationToken);
            return call.Printer.PrintPage(
                page,
                $"no credentials; add one with: {CliExecutable.Name} credential put ID --scope dev < FILE",
                new JsonTableColumn("CREDENTIAL", "credential_id"),
                new JsonTableColumn("SCOPE", "scope"),
                new JsonTableColumn("MISSING", credential => FormatMissingEnvironments(page, credential)),
                new JsonTableColumn("CAPABILITY", "capability") { IsOptional = true },
                new JsonTableColumn("SOURCE", FormatSource),
                new JsonTableColumn("VERSION", "version") { IsOptional = true },
                new JsonTableColumn("UPDATED", credential => credential.GetLocalTimeText("updated_at")),
                new JsonTableColumn("BY", "updated_by") { IsOptional = true }
            );
        });

    /// <summary>
    /// Lists the environments in which a credential has no value. A runbook that uses the credential is rejected in those environments.
    /// </summary>
    private static string FormatMissingEnvironments(JsonElement page, JsonElement credential)
    {
        var credentials = page.GetItems("items").ToList();
        // The last credential on this page may have more scopes on the next page.
        if (page.GetText("next_cursor").Length > 0 && credentials[^1].GetText("credential_id") == credential.GetText("credential_id")) return "";
        var scopes = credentials.Where(c => c.GetText("credential_id") == credential.GetText("credential_id")).Select(c => c.GetText("scope"));
        return string.Join(", ", Environments.Except(scopes));
    }

    private static Command CreateRemoveCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var scope = new Option<string?>("--scope") { Description = "Remove only the value for this environment", HelpName = "dev|staging|prod" };
        scope.AcceptOnlyFromAmong(Environments);
        var command = new Command("remove", "Remove a credential from one or all environments") { id, scope };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var query = call.GetValue(scope) is { } environment ? "?scope=" + environment : "";
            var removed = await call.Api.DeleteAsync(GetCredentialPath(call.GetValue(id)) + query, call.CancellationToken);
            if (query.Length > 0 || call.Printer.IsJson) PrintCredential(call, removed, "removed");
            else call.Printer.PrintLine($"{call.GetValue(id)} removed from all environments");
            return ExitCodes.Ok;
        });
    }

    private static Command CreateRekeyCommand(CliContext context) =>
        new Command("rekey",
            "Re-encrypt all saved credentials with the server's newest encryption key (see "
                + "docs/guides/key-rotation.md)").WithApiHandler(context, "admin", async call =>
        {
            var result = await call.Api.PostAsync("/api/v1/admin/rekey", _ => { }, RunStartCommand.CreateIdempotencyKey(), call.CancellationToken);
            var failedCount = result.GetProperty("left").GetInt32();
            if (call.Printer.IsJson) call.Printer.PrintJson(result);
            else call.Printer.PrintLine($"Re-encrypted {result.GetText("sealed")} values with key {result.GetText("key_id")}.");
            if (failedCount == 0) call.Printer.PrintStatus("You can now remove the older keys: in each server's key file, keep only the last line.");
            else throw new CliFailureException(
                $"{failedCount} values could not be decrypted with this server's key file. See the server log for their IDs.");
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

    private static string FormatQueryParameter(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    private static string FormatSource(JsonElement credential) =>
        credential.GetText("source") switch
        {
            "vault_kv" => $"vault {credential.GetText("vault_mount")}/{credential.GetText("vault_path")}#{credential.GetText("vault_field")}",
            "vault_database" => $"vault {credential.GetText("vault_mount")}/{credential.GetText("vault_path")}",
            var source => source,
        };

    private static void PrintCredential(ApiCommandContext call, JsonElement credential, string action)
    {
        if (call.Printer.IsJson)
            call.Printer.PrintJson(credential);
        else
            call.Printer.PrintLine(
                $"{credential.GetText("credential_id")} {action}: scope {credential.GetText("scope")}, {FormatSource(credential)}, version {credential.GetText("version")}"
            );
    }
}
