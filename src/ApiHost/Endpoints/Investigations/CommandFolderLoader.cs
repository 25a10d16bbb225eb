using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Adds what policy must know about an uploaded folder to its command: the size, the scripts and the named paths.</summary>
internal sealed class CommandFolderLoader(IInputFileStore files, StepFileReader reader, RedactionRules redaction)
{
    private const string Field = "folder";

    public async ValueTask<EditResult<AdHocCommand>> LoadAsync(Actor actor, AdHocCommand request, CancellationToken cancellationToken)
    {
        if (request.GetAllCommands().All(command => command.Folder is null))
            return new(request);

        var loaded = new List<AdHocCommand>();
        foreach (var command in request.GetAllCommands())
        {
            var result = command.Folder is null ? new(command) : await LoadFolderAsync(actor, command, cancellationToken);
            if (result.Item is null)
                return result;
            loaded.Add(result.Item);
        }

        // A preview would run the scripts before anyone has read them.
        var hasScripts = loaded.Exists(command => command.Folder is { Scripts.IsEmpty: false });
        var first = hasScripts ? loaded[0] with { DeclinesDiff = true, ShouldShowDiff = false } : loaded[0];
        return new(first with { Then = [.. loaded.Skip(1)] });
    }

    private async Task<EditResult<AdHocCommand>> LoadFolderAsync(Actor actor, AdHocCommand command, CancellationToken cancellationToken)
    {
        var folder = command.Folder!;
        if (await FindSizeAsync(actor.Tenant, folder, cancellationToken) is not { } size)
            return EditResult<AdHocCommand>.ForInvalidField(Field, "has not been uploaded");
        if (size > InputFile.MaxBytes && !command.Hosts.IsEmpty)
            return EditResult<AdHocCommand>.ForInvalidField(Field, $"is larger than {InputFile.MaxBytes >> 20} MiB, the limit for hosts");

        folder = folder with { Size = size };
        if (size > InputFile.MaxBytes)
            return new(command with { Folder = folder });
        var file = new InputFile(InputFile.StepFolderInputName, folder.Name, size, folder.Sha256) { UploadId = folder.UploadId };
        if (await reader.LoadAsync(actor.Tenant, actor.Subject, file, cancellationToken) is not { } content)
            return EditResult<AdHocCommand>.ForInvalidField(Field, "has not been uploaded, or has another hash");

        var archive = new FolderContent(content);
        string[] texts = [command.Text, command.Rollback ?? ""];
        var scripts = archive.ListShellScripts(texts);
        folder = folder with { Scripts = scripts, NamedPaths = archive.ListNamedPaths(texts.Concat(scripts.Select(script => script.Value))) };

        // The scripts become part of the plan, like the text of a command.
        foreach (var script in folder.Scripts)
        {
            if (CommandSecretValidator.CheckForSecrets(new AdHocCommand(script.Value), redaction) is not null)
            {
                return EditResult<AdHocCommand>.FromRefusal(
                    ApiError.SecretInCommand, $"The script {script.Name} contains a secret, which approvers would see. Remove it from the script.");
            }
        }

        return new(command with { Folder = folder });
    }

    private async Task<long?> FindSizeAsync(TenantId tenant, CommandFolder folder, CancellationToken cancellationToken)
    {
        // The request states the size of an upload, which is checked along with the command's other uploads.
        if (folder.UploadId is not null)
            return folder.Size;
        var sizes = await files.RetainAndGetSizesAsync(tenant, [folder.Sha256], cancellationToken);
        return sizes.TryGetValue(folder.Sha256, out var size) ? size : null;
    }
}
