using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

/// <summary>A source as an admin sets it.</summary>
internal static class SourceBody
{
    private const int MaxUrl = 1000;
    private const int MaxRef = 200;
    private const int MaxPath = 500;
    private const int MostHostKeys = 20;
    private const int MaxHostKey = 4000;
    private const int MaxSigners = 64 * 1024;
    private const int MostSeconds = 86_400;
    private const int Usual = 60;
    private const string FileRule = "must be a file of the repository, seen from its top";

    /// <summary>An example.</summary>
    public const string Example = """{"url":"https://git.example/ops/runbooks.git","ref":"main","path":"runbooks"}""";

    /// <summary>Reads it; what is wrong is noted in the body.</summary>
    public static (RunbookSource Source, long? Version) Read(string name, JsonBody body)
    {
        var source = new RunbookSource
        {
            Name = name,
            Url = body.Name("url", "The repository: https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH", MaxUrl, required: true) ?? "",
            Ref = body.Name("ref", "The branch or tag that is followed; main when absent", MaxRef) ?? "main",
            Path = body.Text("path", "The folder with the runbooks; the whole repository when absent", MaxPath)?.TrimEnd('/') ?? "",
            EverySeconds = body.Integer(
                "every_seconds", "Seconds between two looks; 60 when absent", RunbookSource.ShortestInterval, MostSeconds) ?? Usual,
            Credential = body.Name("credential", "Id of the credential that reads it: a token, user:token, or an SSH key", 128),
            HostKeys = [.. body.Names("host_keys", "Over SSH: the keys that the server may show, each TYPE BASE64", MostHostKeys, MaxHostKey) ?? []],
            Signers = body.Text(
                "signers", "Who must have signed a commit: an OpenSSH file of allowed signers, or PGP public keys; nobody when absent", MaxSigners),
            Inventory = body.Name("inventory", "A file of the repository that lists hosts, as cavra host import reads it", MaxPath),
            Environment = body.OneOf<TargetEnvironment>("environment", "For hosts whose environment the file does not say"),
            User = body.Name("user", "For hosts whose user the file does not say", 256),
            KeyCredential = body.Name("key_credential", "For hosts that have no credential yet", 128),
            Policy = body.Name("policy", "A file of the repository with the tenant's policy; a change of it waits for an admin", MaxPath),
        };
        var version = body.Version();
        if (name.Length > 0 && !RunbookSource.IsName(name))
            body.Fail("name", $"must be 1 to {RunbookSource.MaxName} letters, digits, dots, dashes and underscores, a letter or digit first");
        var address = RepositoryAddress.Read(source.Url);
        if (source.Url.Length > 0 && address is null) body.Fail("url", RepositoryAddress.Rule);
        if (!RepositoryAddress.IsRef(source.Ref)) body.Fail("ref", "must be the name of a branch or tag");
        if (!RepositoryAddress.IsFolder(source.Path)) body.Fail("path", "must be a folder of the repository, such as ops/runbooks");
        if (source.Inventory is { } inventory && !RepositoryAddress.IsFolder(inventory)) body.Fail("inventory", FileRule);
        if (source.Policy is { } policy && !RepositoryAddress.IsFolder(policy)) body.Fail("policy", FileRule);
        if (source.HostKeys.Any(key => !IsHostKey(key)))
            body.Fail("host_keys", "must each be TYPE BASE64, as ssh-keyscan prints them behind the host");
        if (address is { IsSsh: true } && source.HostKeys.IsEmpty)
            body.Fail("host_keys", $"are needed over SSH: compare what `ssh-keyscan {address.Host}` prints with what the server's owner publishes");
        return (source with { Signers = string.IsNullOrWhiteSpace(source.Signers) ? null : source.Signers }, version);
    }

    private static bool IsHostKey(string key) => key.Split(' ') is [var type, var value]
        && type.Length > 0 && type.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '@' or '.')
        && System.Buffers.Text.Base64.IsValid(value) && value.Length > 0;
}
