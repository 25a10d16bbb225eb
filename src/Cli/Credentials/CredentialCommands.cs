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
    private const int ShortestSecret = 4;
    private static readonly string[] Environments = ["dev", "staging", "prod"];

    internal static Command Create(CliContext context) =>
        new("credential", "Manage credentials and list their leases")
        {
            Put(context),
            List(context),
            LeaseList.Create(context),
            Remove(context),
            Rekey(context),
        };

    private static Argument<string> Id() => new("ID") { Description = "Credential ID, as referenced in runbooks" };

    private static string Path(string id) => "/api/v1/credentials/" + Uri.EscapeDataString(id);

    private static Command Put(CliContext context)
    {
        var id = Id();
        var scope = new Option<string>("--scope")
        {
            Description = "Environment to set the value for; other environments are unchanged",
            Required = true,
            HelpName = "dev|staging|prod",
        };
        scope.AcceptOnlyFromAmong(Environments);
        var capability = new Option<string?>("--capability") { Description = "Capability a worker needs to use this credential", HelpName = "NAME" };
        var vault = new VaultSourceOptions();
        var command = new Command(
            "put",
            "Create or update a credential\nThe value is read from standard input unless it comes from Vault. Multiline values, such as key files, "
                + "are saved unchanged. The trailing newline is removed from single-line values."
        )
        {
            id,
            scope,
            capability,
            vault.Kv,
            vault.Database,
            vault.Mount,
        };
        return command.Acting(context, "admin", async call =>
        {
            var source = vault.ToQuery(call);
            var query = $"?scope={call.Value(scope)}{Part("capability", call.Value(capability))}{source}";
            using var value = source.Length == 0 ? await Read(context, call.Stop) : null;
            using var body = value is null
                ? null
                : new ReadOnlyMemoryContent(value.Memory) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            var stored = await call.Api.SendAsync(HttpMethod.Put, Path(call.Value(id)) + query, body, call.Stop);
            Print(call, stored, "stored");
            return ExitCodes.Ok;
        });
    }

    private static Command List(CliContext context) =>
        new Command("list", "List credentials (values are never shown)").Acting(context, "admin", async call =>
        {
            var page = await call.Api.GetAsync("/api/v1/credentials?limit=200", call.Stop);
            return call.Printer.Page(
                page,
                $"no credentials; add one with: {ThisCommand.Name} credential put ID --scope dev < FILE",
                new Column("CREDENTIAL", "credential_id"),
                new Column("SCOPE", "scope"),
                new Column("MISSING", credential => Missing(page, credential)),
                new Column("CAPABILITY", "capability"),
                new Column("SOURCE", Describe),
                new Column("VERSION", "version"),
                new Column("UPDATED", credential => credential.Time("updated_at")),
                new Column("BY", "updated_by")
            );
        });

    /// <summary>
    /// Lists the environments in which a credential has no value. A runbook that uses the credential is rejected in those environments.
    /// </summary>
    private static string Missing(JsonElement page, JsonElement credential)
    {
        var all = page.Items("items").ToList();
        // The last credential on this page may have more scopes on the next page.
        if (page.Text("next_cursor").Length > 0 && all[^1].Text("credential_id") == credential.Text("credential_id")) return "";
        var known = all.Where(c => c.Text("credential_id") == credential.Text("credential_id")).Select(c => c.Text("scope"));
        return string.Join(", ", Environments.Except(known));
    }

    private static Command Remove(CliContext context)
    {
        var id = Id();
        var scope = new Option<string?>("--scope") { Description = "Remove only the value for this environment", HelpName = "dev|staging|prod" };
        scope.AcceptOnlyFromAmong(Environments);
        var command = new Command("remove", "Remove a credential from one or all environments") { id, scope };
        return command.Acting(context, "admin", async call =>
        {
            var query = call.Value(scope) is { } one ? "?scope=" + one : "";
            var removed = await call.Api.DeleteAsync(Path(call.Value(id)) + query, call.Stop);
            if (query.Length > 0 || call.Printer.Json) Print(call, removed, "removed");
            else call.Printer.Line($"{call.Value(id)} removed from all environments");
            return ExitCodes.Ok;
        });
    }

    private static Command Rekey(CliContext context) =>
        new Command("rekey",
            "Re-encrypt all credentials with the newest key (see docs/guides/installation-key.md)").Acting(context, "admin", async call =>
        {
            var done = await call.Api.PostAsync("/api/v1/admin/rekey", _ => { }, RunStart.NewKey(), call.Stop);
            var left = done.GetProperty("left").GetInt32();
            if (call.Printer.Json) call.Printer.Document(done);
            else call.Printer.Line($"Re-encrypted {done.Text("sealed")} values with key {done.Text("key_id")}.");
            if (left == 0) call.Printer.Remark("You can now remove the older keys from each server's key file. Keep only the last line.");
            else throw new CliFailureException(
                $"{left} values could not be decrypted with this server's key file. See the server log for their IDs.");
            return ExitCodes.Ok;
        });

    private static async Task<SecretBuffer> Read(CliContext context, CancellationToken cancellationToken)
    {
        if (context.CanAsk)
            throw new CliFailureException(
                $"the value cannot be typed at a terminal because it would be visible. Redirect it from a file: {ThisCommand.Name} credential put ID "
                    + "--scope S < FILE",
                ExitCodes.Usage
            );
        SecretBuffer value;
        try
        {
            await using var input = context.OpenInput();
            // Allow two extra bytes for the trailing line ending, which is removed below.
            value = await SecretBuffer.ReadToEnd(input, SecretBuffer.LargestSecret + 2, cancellationToken)
                ?? throw new CliFailureException($"the value is larger than {SecretBuffer.LargestSecret} bytes.", ExitCodes.Usage);
        }
        catch (SecretMemoryException e)
        {
            throw new CliFailureException(e.Message);
        }

        DropLineEnding(value);
        if (value.Length is >= ShortestSecret and <= SecretBuffer.LargestSecret)
            return value;
        var problem =
            value.Length < ShortestSecret
                ? $"the value must be at least {ShortestSecret} characters long so that it can be masked in output."
                : $"the value is larger than {SecretBuffer.LargestSecret} bytes.";
        value.Wipe();
        throw new CliFailureException(problem, ExitCodes.Usage);
    }

    // Strip the newline that `echo` appends to a password. Keep the final newline of a multiline value, because ssh rejects a key file
    // without it.
    private static void DropLineEnding(SecretBuffer value)
    {
        if (value.GetSpan().TrimEnd("\r\n"u8).ContainsAny((byte)'\n', (byte)0))
            return;
        if (value.GetSpan().EndsWith("\n"u8))
            value.Shorten(value.Length - 1);
        if (value.GetSpan().EndsWith("\r"u8))
            value.Shorten(value.Length - 1);
    }

    private static string Part(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    private static string Describe(JsonElement credential) =>
        credential.Text("source") switch
        {
            "vault_kv" => $"vault {credential.Text("vault_mount")}/{credential.Text("vault_path")}#{credential.Text("vault_field")}",
            "vault_database" => $"vault {credential.Text("vault_mount")}/{credential.Text("vault_path")}",
            var source => source,
        };

    private static void Print(ApiCall call, JsonElement credential, string what)
    {
        if (call.Printer.Json)
            call.Printer.Document(credential);
        else
            call.Printer.Line(
                $"{credential.Text("credential_id")} {what}: scope {credential.Text("scope")}, {Describe(credential)}, version {credential.Text("version")}"
            );
    }
}
