using System.CommandLine;
using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Kubernetes;
using DatabaseRecord = Cavra.Actors.Databases.InventoryDatabase;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Implements <c>cavra db add</c>.</summary>
internal sealed class DatabaseAddCommand
{
    private const string AuthorityField = "certificate_authority";

    private readonly Argument<string> _name = DatabaseCommands.Resource.CreateNameArgument();
    private readonly TargetOptions<DatabaseRecord> _settings = new(DatabaseFieldDefinitions.Schema, "tier=payments");
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the database if one with this name already exists" };
    private readonly DatabasePasswords _passwords = new();

    internal static Task<string> ReadAuthorityAsync(ApiCommandContext call, string path) =>
        UserTextFileReader.ReadTextAsync(call.Context, path, KubeClusterValidator.MaxCertificateAuthorityLength, "16 KiB", call.CancellationToken);

    internal static void ValidatePasswordOptions(CommandResult result)
    {
        foreach (var user in TargetCredentials.Logins)
        {
            if (result.GetResult($"--{user}-password-file") is not null && result.GetResult($"--{user}-credential") is not null)
                result.AddError($"Specify either --{user}-password-file or --{user}-credential.");
        }
    }

    internal Command BuildCommand(CliContext context)
    {
        var command = new Command("add", "Add a PostgreSQL, MySQL or MariaDB database to the inventory\nOn a terminal, it asks for the passwords.") { _name };
        var files = TargetCredentials.Logins.Select(user => new Option<string?>($"--{user}-password-file")
        {
            Description = $"File with the {user} user's password, which is stored as a credential (use - for standard input)",
            HelpName = "FILE",
        });
        foreach (var option in _settings.All.Concat(files).Append(_replace))
            command.Add(option);
        command.Validators.Add(ValidatePasswordOptions);
        return command.WithApiHandler(context, "admin", AddAsync);
    }

    private async Task<int> AddAsync(ApiCommandContext call)
    {
        var name = call.GetValue(_name);
        var values = _settings.ReadValues(call);
        if (values.GetValueOrDefault(AuthorityField) is string path)
            values[AuthorityField] = await ReadAuthorityAsync(call, path);
        var database = DatabaseFieldDefinitions.Schema.Create(name, values);
        if (DatabaseFieldDefinitions.Schema.Validate(database).Where(p => p.Field != "read_credential").ToList() is [_, ..] problems)
            throw new CliFailureException(string.Join("; ", problems.Select(p => $"{p.Field}: {p.Message}")), ExitCodes.Usage);
        var existing = await call.Client.Databases.ListAsync(call.CancellationToken).FirstOrDefaultAsync(d => d.Name == name, call.CancellationToken);
        if (existing is not null && !call.GetValue(_replace))
            throw new CliFailureException($"there is already a database named {name}. To change it, use {CliExecutable.Name} db edit {name}.");

        database = await ReadPasswordsAsync(call, database);
        var request = TargetApiConverter.CreateRequest<DatabaseRequest>(
            TargetApiConverter.ListValues(DatabaseFieldDefinitions.Schema.WritableFields, database));
        request.Version = existing?.Version ?? 0;
        var stored = await _passwords.SaveWithAsync(
            call, (string)values["environment"], existing, () => call.Client.Databases[name].PutAsync(request, call.CancellationToken));
        call.Printer.PrintResponse(stored, () => DatabaseCommands.PrintDatabase(call, stored));
        if (existing is not null)
            await DatabasePasswords.DeleteUnusedAsync(call, existing);
        call.Printer.PrintStatus($"if the users do not exist yet: {call.Context.CommandName} db grants {name}");
        call.Printer.PrintStatus($"to test the connection: {call.Context.CommandName} db check {name}");
        return ExitCodes.Ok;
    }

    private async Task<DatabaseRecord> ReadPasswordsAsync(ApiCommandContext call, DatabaseRecord database)
    {
        var name = database.Name;
        var reader = database.ReadCredential ?? await ReadFileAsync("read");
        var writer = database.WriteCredential ?? await ReadFileAsync("write");
        if (reader is null && call.IsInteractive)
        {
            reader = await _passwords.AskAsync(call, name, "read", $"Password of {database.ReadUser}");
            writer ??= await _passwords.AskAsync(call, name, "write", $"Password of {database.WriteUser} (leave empty to allow only reads)");
        }

        return reader is not null ? database with { ReadCredential = reader, WriteCredential = writer }
            : throw new CliFailureException(
                $"the password of {database.ReadUser} is missing. Specify --read-password-file FILE or --read-credential ID.", ExitCodes.Usage);

        async Task<string?> ReadFileAsync(string user) =>
            call.Parsed.GetValue<string?>($"--{user}-password-file") is { } path ? await _passwords.ReadFileAsync(call, name, user, path) : null;
    }
}
