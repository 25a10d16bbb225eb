namespace Cavra.Actors.Databases;

/// <summary>The secret values of typed SQL, as an upload. They never appear in plans or events.</summary>
/// <param name="Id">The ID of the upload.</param>
/// <param name="Size">The upload's size in bytes.</param>
/// <param name="Digest">The values' HMAC-SHA256, in lowercase hex. Its key is part of the upload, so the digest does not help to guess them.</param>
/// <param name="Names">The names by which the SQL refers to the values, in their order.</param>
[GenerateSerializer, Alias("cavra.sql-secrets"), Immutable]
public sealed record SqlSecrets(string Id, int Size, string Digest, ImmutableArray<string> Names);
