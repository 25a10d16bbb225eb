using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Rejects ad hoc commands that spell out a secret for Helm, or the value of a Kubernetes Secret. The error names only its key.</summary>
public static class KubeSecretValidator
{
    private const int MaxKeyLength = 100;

    private const string RemediationHint = "Commands are stored and shown to other users. Put the value in a file, and name that with -f: "
        + "`cavra do` and `cavra shell` send a cluster's files privately. If the value is not a secret, end the line with '# gitleaks:allow'.";

    public static async Task<Refusal?> CheckAsync(Actor actor, AdHocCommand request, FileCopyService copies, CancellationToken cancellationToken)
    {
        foreach (var (index, command) in request.GetAllCommands().Index().Where(entry => entry.Item.Database is null))
        {
            var prefix = index == 0 ? "" : $"then[{index - 1}].";
            var archive = command.Files is { } files && KubeSecretFinder.MayCallHelm(command.Text + command.Rollback)
                ? await copies.FindLocalFilesAsync(actor, files, cancellationToken)
                : null;
            var refusal = CheckField(prefix + "command", command.Text, archive, cancellationToken)
                ?? CheckField(prefix + "rollback", command.Rollback, archive, cancellationToken);
            if (refusal is not null)
                return refusal;
        }

        return null;
    }

    internal static Refusal? CheckField(string field, string? text, byte[]? archive, CancellationToken cancellationToken)
    {
        if (text is null || FileEditCommand.Parse(text) is not null)
            return null;
        try
        {
            if (KubeSecretFinder.FindWrittenSecret(text, archive, cancellationToken) is not { } key)
                return null;
            var problem = $"contains a secret as the value of {key[..Math.Min(key.Length, MaxKeyLength)]}";
            return Refusal.Create(ApiError.SecretInCommand, $"{field} {problem}. {RemediationHint}") with
            {
                Errors = ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty.Add(field, [problem]),
            };
        }
        catch (FormatException error)
        {
            return FieldRefusalFactory.Create(field, $"cannot be checked for secrets: {error.Message}");
        }
    }
}
