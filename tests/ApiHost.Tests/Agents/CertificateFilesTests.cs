using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Keys;

namespace Cavra.Actors.ApiHost.Tests.Agents;

public sealed class CertificateFilesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-files-").FullName;
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly WorkerCertificateAuthority _authority;
    private readonly List<CertificateNotification> _news = [];

    public CertificateFilesTests()
    {
        _authority = TestAuthority.LoadOrCreate(new DataDirectory(At("pki")), new ManualTimeProvider(DateTimeOffset.UtcNow.AddYears(-2)));
        File.WriteAllText(At("ca"), _authority.CertificatePem);
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void FilesAreRenewedInPlace_WithinSeconds_TheNewCertificateIsInForce()
    {
        using var files = Open(Issue(days: -100));
        var before = files.Current.ExpiresAt;
        Write(Issue(days: 0));

        _time.Advance(TimeSpan.FromSeconds(10));

        files.Current.ExpiresAt.ShouldBeGreaterThan(before);
        _news.ShouldHaveSingleItem().IsWarning.ShouldBeFalse();
    }

    [Fact]
    public void OnlyOneFileWasWrittenYet_TheOldPair_StaysInForce_AndALastingMismatchIsAWarning()
    {
        using var files = Open(Issue(days: 0));
        var before = files.Current;
        File.WriteAllText(At("crt"), Issue(days: 0).CertificatePem);

        _time.Advance(TimeSpan.FromSeconds(10));
        _news.ShouldBeEmpty("the key may be on its way");
        _time.Advance(TimeSpan.FromSeconds(10));

        files.Current.ShouldBeSameAs(before);
        _news.ShouldHaveSingleItem().IsWarning.ShouldBeTrue();
    }

    [Fact]
    public void NobodyRenews_WhenAFifthOfItsLifeIsLeft_TheLogWarns_TwiceADayAtMost()
    {
        using var files = Open(Issue(days: -291));
        _time.Advance(TimeSpan.FromHours(1));
        _news.ShouldBeEmpty();

        _time.Advance(TimeSpan.FromDays(2));

        _news.Count.ShouldBeInRange(1, 4);
        _news[0].Text.ShouldContain("has not been renewed");
    }

    private CertificateFileMonitor Open(IssuedCertificate issued)
    {
        Write(issued);
        return new CertificateFileMonitor("worker", At("crt"), At("key"), At("ca"), _time, _ => null) { OnNotification = _news.Add };
    }

    private IssuedCertificate Issue(int days) => _authority.IssueWorkerCertificate("w-1", "demo", DateTimeOffset.UtcNow.AddDays(days));

    private void Write(IssuedCertificate issued)
    {
        File.WriteAllText(At("crt"), issued.CertificatePem);
        File.WriteAllText(At("key"), issued.KeyPem);
    }

    private string At(string name) => Path.Combine(_folder, name);
}
