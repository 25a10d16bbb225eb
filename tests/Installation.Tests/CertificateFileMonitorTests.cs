using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Keys;

namespace Cavra.Actors.Installation.Tests;

public sealed class CertificateFileMonitorTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-files-").FullName;
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly WorkerCertificateAuthority _authority;
    private readonly List<CertificateNotification> _notifications = [];

    public CertificateFileMonitorTests()
    {
        _authority = TestCertificateAuthority.LoadOrCreate(
            new DataDirectory(GetTempFilePath("pki")), new ManualTimeProvider(DateTimeOffset.UtcNow.AddYears(-2)));
        File.WriteAllText(GetTempFilePath("ca"), _authority.CertificatePem);
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void Current_FilesRenewedInPlace_UpdatesWithinSeconds()
    {
        using var monitor = CreateMonitor(IssueCertificate(offsetDays: -100));
        var before = monitor.Current.ExpiresAt;
        WriteCertificateFiles(IssueCertificate(offsetDays: 0));

        _time.Advance(TimeSpan.FromSeconds(10));

        monitor.Current.ExpiresAt.ShouldBeGreaterThan(before);
        _notifications.ShouldHaveSingleItem().IsWarning.ShouldBeFalse();
    }

    [Fact]
    public void Current_CertificateAndKeyMismatch_KeepsOldPairAndWarns()
    {
        using var monitor = CreateMonitor(IssueCertificate(offsetDays: 0));
        var before = monitor.Current;
        File.WriteAllText(GetTempFilePath("crt"), IssueCertificate(offsetDays: 0).CertificatePem);

        _time.Advance(TimeSpan.FromSeconds(10));
        _notifications.ShouldBeEmpty("the key may be on its way");
        _time.Advance(TimeSpan.FromSeconds(10));

        monitor.Current.ShouldBeSameAs(before);
        _notifications.ShouldHaveSingleItem().IsWarning.ShouldBeTrue();
    }

    [Fact]
    public void Monitor_FifthOfLifetimeLeft_WarnsAtMostTwiceADay()
    {
        using var monitor = CreateMonitor(IssueCertificate(offsetDays: -291));
        _time.Advance(TimeSpan.FromHours(1));
        _notifications.ShouldBeEmpty();

        _time.Advance(TimeSpan.FromDays(2));

        _notifications.Count.ShouldBeInRange(1, 4);
        _notifications[0].Text.ShouldContain("has not been renewed");
    }

    private CertificateFileMonitor CreateMonitor(IssuedCertificate issued)
    {
        WriteCertificateFiles(issued);
        return new CertificateFileMonitor("worker", GetTempFilePath("crt"), GetTempFilePath("key"), GetTempFilePath("ca"), _time, _ => null) { OnNotification = _notifications.Add };
    }

    private IssuedCertificate IssueCertificate(int offsetDays) => _authority.IssueWorkerCertificate("w-1", "demo", DateTimeOffset.UtcNow.AddDays(offsetDays));

    private void WriteCertificateFiles(IssuedCertificate issued)
    {
        File.WriteAllText(GetTempFilePath("crt"), issued.CertificatePem);
        File.WriteAllText(GetTempFilePath("key"), issued.KeyPem);
    }

    private string GetTempFilePath(string name) => Path.Combine(_folder, name);
}
