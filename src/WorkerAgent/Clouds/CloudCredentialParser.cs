using Cavra.Actors.Clouds;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Clouds;

/// <summary>Reads the parts of a cloud's credential, and masks its secrets.</summary>
internal static class CloudCredentialParser
{
    /// <summary>Reads a <see cref="CloudKeyFile"/>. The step must get only its variables, because the file's other text is no longer masked.</summary>
    /// <param name="cloudVariables">The names that the cloud sets. As in the AWS CLI, they override the settings of a profile.</param>
    /// <exception cref="FormatException">The credential has another form. The message never quotes a value.</exception>
    internal static List<SecretVariable> ReadVariables(CredentialFile file, Redactor redactor, IEnumerable<string> cloudVariables)
    {
        IReadOnlyList<CloudKeyEntry> entries;
        try
        {
            entries = CloudKeyFile.Parse(file.Content);
        }
        catch (FormatException error)
        {
            throw new FormatException($"in {file.Id}, {error.Message}", error);
        }

        redactor.UnregisterSecrets(file.Id);
        foreach (var secret in CloudKeySecrets.List(entries))
            redactor.RegisterSecret(file.Id, secret.Span);
        var overridden = cloudVariables.Select(GetSetting).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. entries.Where(entry => !entry.IsProfileSetting || !overridden.Contains(GetSetting(entry.Name)))
                .GroupBy(entry => entry.Name, StringComparer.Ordinal)
                .Select(same => new SecretVariable(same.Key, same.Last().Value)),
        ];
    }

    /// <summary>Returns the single token of a credential, and masks it as it is without the space around it.</summary>
    internal static ReadOnlyMemory<byte> ReadToken(CredentialFile file, Redactor redactor)
    {
        var token = CloudKeyFile.RemoveByteOrderMark(file.Content).Trim(" \t\r\n"u8);
        redactor.RegisterSecret(file.Id, token.Span);
        return token;
    }

    /// <summary>Masks the secret fields of a Google key file, which a program can print without the rest.</summary>
    /// <exception cref="FormatException">The credential is not JSON.</exception>
    internal static void MaskKeyFile(CredentialFile file, Redactor redactor)
    {
        try
        {
            var reader = new Utf8JsonReader(file.Content.Span);
            while (reader.Read())
            {
                var isSecret = reader.TokenType == JsonTokenType.PropertyName && reader.GetString() is "private_key" or "client_secret" or "refresh_token";
                if (isSecret && reader.Read() && reader.TokenType == JsonTokenType.String)
                    redactor.RegisterSecret(file.Id, reader.ValueSpan);
            }
        }
        catch (JsonException error)
        {
            throw new FormatException(
                $"in {file.Id}, line {error.LineNumber + 1} is not the JSON of a key file. If the file is a single token, set the cloud's token variable", error);
        }
    }

    private static string GetSetting(string variable) => variable == "AWS_DEFAULT_REGION" ? "AWS_REGION" : variable;
}
