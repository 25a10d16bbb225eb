using System.Formats.Tar;

namespace Cavra.Actors.Redaction.Tests;

public sealed class FolderSecretScannerTests
{
    [Theory]
    [InlineData("app/.env", "MAIL_LOGIN=plainword", true)]
    [InlineData("run.sh", "PGPASSWORD=k3Jx9vQ2mZ psql", true)]
    [InlineData(".env", "# gitleaks:allow\nTAG=1\nPGPASSWORD=k3Jx9vQ2mZ", true)]
    [InlineData(".env", "# gitleaks:allow\nTAG=1", false)]
    [InlineData("run.sh", "PGPASSWORD=k3Jx9vQ2mZ psql # gitleaks:allow", false)]
    [InlineData(".env", "$ANSIBLE_VAULT;1.1;AES256\n3132", false)]
    [InlineData(".env.j2", "TAG={{ tag }}", false)]
    [InlineData("listed/.env", "TAG=1", false)]
    [InlineData(".cavra/roles/a/.env", "TAG=1", false)]
    public async Task FindSecrets_File_IsReportedUnlessHarmlessOrAllowed(string path, string text, bool isReported)
    {
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var (name, content) in new[] { (path, text), (".gitleaksignore", "listed/.env\n") })
            {
                using var data = new MemoryStream(Encoding.UTF8.GetBytes(content));
                await writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = data });
            }
        }

        archive.Position = 0;
        var scanner = new FolderSecretScanner(name => name.Contains("/.env", StringComparison.Ordinal));

        (await scanner.FindSecretsAsync(archive, CancellationToken.None)).Select(secret => secret.Path).ShouldBe(isReported ? [path] : []);
    }
}
