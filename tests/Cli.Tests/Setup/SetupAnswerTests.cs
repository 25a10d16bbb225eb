using System.CommandLine;
using System.Diagnostics;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Cli.Tests.Setup;

/// <summary>Tests how <c>cavra setup</c> turns answers into files. The package tests cover the steps that need systemd.</summary>
public sealed class SetupAnswerTests : IAsyncLifetime
{
    private const string Complete = "--host-name cavra.test --generate-cert --issuer ISSUER --admin ann@example.com --admin bob --preset team";
    private const string BuiltIn = "--host-name cavra.test --admin Ann@example.com --admin bob";
    private readonly CliTestHarness _cli = new();
    private OidcIssuerStandIn _issuer = null!;

    private string Folder => Path.Combine(_cli.Folder, "etc");

    private EnvironmentFile Host => new(File.ReadAllText(Path.Combine(Folder, "host.env")));

    public async ValueTask InitializeAsync()
    {
        _issuer = await OidcIssuerStandIn.StartAsync();
        _cli.WriteFile("etc/settings.json", """{"Database": ""}""");
        _cli.WriteFile("etc/host.env", """
            # A comment
            CAVRA_JWKS=https://login.example/keys
            CAVRA_ISSUER=https://login.example
            CAVRA_PUBLIC_URL=https://cavra.example
            CAVRA_AGENT_TLS__NAMES=cavra.example
            """);
    }

    public async ValueTask DisposeAsync()
    {
        await _issuer.DisposeAsync();
        _cli.Dispose();
    }

    [Fact]
    public async Task Save_NewInstallation_WritesSettingsAndKeepsSecretsPrivate()
    {
        _cli.WriteFile("secret", "s3cret\n");

        await SaveAsync(Complete + " --port 9443 --client-secret-file secret");

        (Host["CAVRA_PUBLIC_URL"], Host["CAVRA_ISSUER"]).ShouldBe(("https://cavra.test:9443", _issuer.Address));
        (Host["CAVRA_ADMINS"], Host["CAVRA_AGENT_TLS__NAMES"]).ShouldBe(("ann@example.com,bob", "cavra.test"));
        (Host["CAVRA_ADMINS_ARE_AUDITORS"], Host["CAVRA_BUILT_IN_ACCOUNTS"]).ShouldBe(("true", null));
        Host.ToString().ShouldStartWith("# A comment\n");
        File.ReadAllText(Host["CAVRA_CONSOLE__CLIENT_SECRET_FILE"]!).ShouldBe("s3cret");
        ServerCertificateBundle.FindProblem(File.ReadAllText(Host["CAVRA_API_TLS__KEY"]!), "cavra.test", DateTimeOffset.UtcNow).ShouldBeNull();
        foreach (var file in new[] { Host["CAVRA_API_TLS__KEY"]!, Host["CAVRA_CONSOLE__CLIENT_SECRET_FILE"]! })
            File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead).ShouldBeFalse();
        File.ReadAllText(Path.Combine(Folder, "tls/ca.crt")).ShouldNotContain("PRIVATE");
    }

    [Fact]
    public async Task Save_WithoutIssuer_EnablesBuiltInAccountsAndKeepsThemOnTheNextRun()
    {
        await SaveAsync(BuiltIn);
        var before = ReadAllFiles();

        await SaveAsync("");

        (Host["CAVRA_BUILT_IN_ACCOUNTS"], Host["CAVRA_INITIAL_PRESET"]).ShouldBe(("true", "team"));
        (Host["CAVRA_ISSUER"] ?? Host["CAVRA_JWKS"] ?? Host["CAVRA_ADMINS"]).ShouldBeNull();
        (await Should.ThrowAsync<CliFailureException>(() => SaveAsync("--host-name new.test"))).Code.ShouldBe("force_required");
        ReadAllFiles().ShouldBe(before);
    }

    [Fact]
    public async Task Save_ProviderAddedToBuiltInAccounts_KeepsThemAndNamesNoAdmin()
    {
        await SaveAsync(BuiltIn);
        (await Should.ThrowAsync<CliFailureException>(() => SaveAsync("--issuer ISSUER --admin carl"))).Code.ShouldBe("answer_invalid");

        await SaveAsync("--issuer ISSUER");

        (Host["CAVRA_BUILT_IN_ACCOUNTS"], Host["CAVRA_ISSUER"], Host["CAVRA_ADMINS"]).ShouldBe(("true", _issuer.Address, null));
    }

    [Theory]
    [InlineData("Ann@example.com\ny", "ann@example.com", true)]
    [InlineData("ann, bob\ny", "ann,bob", false)]
    public async Task Ask_OnTerminalWithoutIssuer_NeedsOnlyHostNameAndAdmins(string input, string admins, bool isSinglePerson)
    {
        using var terminal = new CliTestHarness { IsTerminal = true, CanPrompt = true, Input = $"cavra.test\n{input}\n" };

        var answers = await AskAsync(terminal, "", new ServerConfigurationFiles(Folder, _ => Task.CompletedTask));

        (string.Join(',', answers.Admins), answers.IsSinglePerson).ShouldBe((admins, isSinglePerson));
    }

    [Fact]
    public async Task Save_AgainWithoutOptions_ChangesNothing()
    {
        await SaveAsync(Complete + " --no-local-worker --env prod --tenant acme");
        var before = ReadAllFiles();

        await SaveAsync("");

        ReadAllFiles().ShouldBe(before);
    }

    [Theory]
    [InlineData(" --public-url https://tools.test/cavra", "")]
    [InlineData(" --port 9443", "CAVRA_PUBLIC_URL=https://tools.test/cavra\n")]
    public async Task Save_AgainBehindAProxy_KeepsThePublicUrl(string options, string edit)
    {
        await SaveAsync("--host-name cavra.test --admin ann --admin bob" + options);
        File.AppendAllText(Path.Combine(Folder, "host.env"), edit);

        await SaveAsync("");

        var files = new ServerConfigurationFiles(Folder, _ => Task.CompletedTask);
        (files.Host["CAVRA_PUBLIC_URL"], files.HostName, files.HttpsPort).ShouldBe(("https://tools.test/cavra", "cavra.test", 9443));
    }

    [Theory]
    [InlineData(null, "oid")]
    [InlineData("keycloak", "preferred_username")]
    public async Task Save_Entra_UsesObjectIdUnlessSetupChoseUserNamesBefore(string? earlierProvider, string claim)
    {
        if (earlierProvider is not null) await SaveAsync($"{Complete} --provider {earlierProvider}");

        await SaveAsync($"{Complete} --provider entra --client-id web --cli-client-id cli");

        Host["CAVRA_CLAIMS__SUBJECT"].ShouldBe(claim);
    }

    [Fact]
    public async Task Save_AfterManualEdit_KeepsEditAndUpdatesTheRest()
    {
        await SaveAsync(Complete);
        File.AppendAllText(Path.Combine(Folder, "host.env"), "CAVRA_CLAIMS__SUBJECT=upn\nCAVRA_LOG_LEVEL=DEBUG\n");

        await SaveAsync("--client-id web --host-name new.test");

        (Host["CAVRA_CLAIMS__SUBJECT"], Host["CAVRA_LOG_LEVEL"]).ShouldBe(("upn", "DEBUG"));
        (Host["CAVRA_AUDIENCE"], Host["CAVRA_AGENT_TLS__NAMES"]).ShouldBe(("cavra,web,cavra-cli", "new.test,cavra.test"));
        ServerCertificateBundle.FindProblem(File.ReadAllText(Host["CAVRA_API_TLS__CERT"]!), "new.test", DateTimeOffset.UtcNow).ShouldBeNull();
        (await Should.ThrowAsync<CliFailureException>(() => SaveAsync("--tenant other"))).Message.ShouldContain("--force");
    }

    [Fact]
    public async Task Save_NewInstallation_LetsAdminsEnrollWorkersUntilTurnedOff()
    {
        await SaveAsync(Complete);
        Host["CAVRA_API__WORKER_ENROLLMENT"].ShouldBe("true");
        var edited = Host;
        edited["CAVRA_API__WORKER_ENROLLMENT"] = null;
        _cli.WriteFile("etc/host.env", edited.ToString());

        await SaveAsync("");

        Host["CAVRA_API__WORKER_ENROLLMENT"].ShouldBeNull();
    }

    [Fact]
    public async Task Save_CertbotCertificate_AddsHookUntilAnotherCertificateReplacesIt()
    {
        var (hook, installed) = (Path.Combine(_cli.Folder, "letsencrypt/renewal-hooks/deploy/cavra-setup"), Path.Combine(Folder, "tls/server.pem"));
        var (lineage, other) = (Path.Combine(_cli.Folder, "letsencrypt/live/it's"), Path.Combine(_cli.Folder, "letsencrypt/live/other"));
        IssueCertificate(lineage);
        await SaveAsync(Complete.Replace("--generate-cert", $"--cert {lineage}/fullchain.pem --key {lineage}/privkey.pem", StringComparison.Ordinal));
        await SaveAsync("");
        var renewed = IssueCertificate(lineage);
        IssueCertificate(other);

        foreach (var folder in new[] { lineage, other })
        {
            using var process = Process.Start(new ProcessStartInfo(hook) { Environment = { ["RENEWED_LINEAGE"] = folder } })!;
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        }

        (await File.ReadAllTextAsync(installed, TestContext.Current.CancellationToken)).ShouldBe(renewed);
        File.GetUnixFileMode(installed).HasFlag(UnixFileMode.OtherRead).ShouldBeFalse();
        _cli.WriteFile("own.pem", ServerCertificateBundle.Generate("cavra.test", DateTimeOffset.UtcNow));
        await SaveAsync("--cert own.pem");
        File.Exists(hook).ShouldBeFalse();

        string IssueCertificate(string folder)
        {
            var pem = ServerCertificateBundle.Generate("cavra.test", DateTimeOffset.UtcNow);
            var keyStart = pem.IndexOf("-----BEGIN PRIVATE", StringComparison.Ordinal);
            _cli.WriteFile(folder + "/fullchain.pem", pem[..keyStart]);
            _cli.WriteFile(folder + "/privkey.pem", pem[keyStart..]);
            return pem;
        }
    }

    [Fact]
    public async Task Save_GeneratedCertificateExpiresSoon_ReplacesIt()
    {
        await SaveAsync(Complete);
        var path = _cli.WriteFile("etc/tls/server.pem", ServerCertificateBundle.Generate("cavra.test", DateTimeOffset.UtcNow.AddDays(-350)));

        await SaveAsync("");

        ServerCertificateBundle.FindProblem(File.ReadAllText(path), "cavra.test", DateTimeOffset.UtcNow.AddDays(300)).ShouldBeNull();
    }

    [Fact]
    public async Task Save_ManualInstallation_NeedsForceAndKeepsClaimMapping()
    {
        _cli.WriteFile("etc/host.env", $"CAVRA_ISSUER={_issuer.Address}\nCAVRA_AUDIENCE=mine\n");
        (await Should.ThrowAsync<CliFailureException>(() => SaveAsync(Complete))).Message.ShouldContain("manual installation");

        await SaveAsync(Complete + " --force --tenant acme");
        await SaveAsync("");

        Host["CAVRA_AUDIENCE"].ShouldBe("mine");
        Host["CAVRA_API__WORKER_ENROLLMENT"].ShouldBeNull();
        (Host["CAVRA_BUILT_IN_ACCOUNTS"] ?? Host["CAVRA_ADMINS_ARE_AUDITORS"]).ShouldBeNull();
        Host["CAVRA_CLAIMS__TENANT"].ShouldBeNull();
        Host["CAVRA_CLAIMS__DEFAULT_TENANT"].ShouldBeNull();
    }

    [Fact]
    public async Task Save_AdminWithApostrophe_KeepsTheAddress()
    {
        await SaveAsync(BuiltIn + " --admin O'Brien@example.com");

        var state = await File.ReadAllTextAsync(Path.Combine(Folder, "setup.state"), TestContext.Current.CancellationToken);
        state.ShouldContain(",o'brien@example.com\n");
    }

    [Fact]
    public async Task Save_InterruptedAtAnyWrite_NextRunCompletes()
    {
        for (var allowed = 0; allowed < 6; allowed++)
        {
            Directory.Delete(Folder, recursive: true);
            Directory.CreateDirectory(Folder);
            var remaining = allowed;
            await Should.ThrowAsync<IOException>(() => SaveAsync(Complete, _ => remaining-- > 0 ? Task.CompletedTask : throw new IOException()));

            await SaveAsync(Complete);

            File.Exists(Host["CAVRA_API_TLS__CERT"]).ShouldBeTrue();
            Host["CAVRA_AUDIENCE"].ShouldBe("cavra,cavra-console,cavra-cli");
            Directory.GetFiles(Folder, "*.setup", SearchOption.AllDirectories).ShouldBeEmpty();
        }
    }

    [Theory]
    [InlineData("--host-name cavra.test ", "", "--host-name is required")]
    [InlineData("cavra.test", "https://cavra.test", "must be a host name")]
    [InlineData("--generate-cert", "--cert other.pem", "is not valid for cavra.test")]
    [InlineData("--generate-cert", "--cert expired.pem", "expired at")]
    [InlineData("--generate-cert", "--cert etc/host.env --key other.pem", "is not valid for cavra.test")]
    [InlineData("--generate-cert", "--cert etc/host.env --key etc/host.env", "is not a PEM certificate")]
    [InlineData("ISSUER", "ftp://127.0.0.1", "must be an HTTPS URL")]
    [InlineData("ISSUER", "ISSUER/wrong", "Check --issuer")]
    [InlineData("bob", "b\"ob", "without spaces, commas, quotes")]
    [InlineData("team", "team --single-person", "without an identity provider")]
    [InlineData("--issuer ISSUER", "--single-person", "one --admin")]
    [InlineData("--issuer ISSUER", "--client-id web", "--issuer is required")]
    [InlineData("--issuer ISSUER", "--admin System", "reserved")]
    [InlineData("--issuer ISSUER", "--admin <carl@example.com>", "email addresses")]
    [InlineData("--issuer ISSUER --admin ann@example.com", "--admin BOB", "--single-person")]
    [InlineData("team", "team --port 8443", "other ports")]
    [InlineData("team", "team --port 08080", "other ports")]
    [InlineData("team", "team --env qa", "must list dev, staging or prod")]
    [InlineData("team", "team --issuer-ca etc/host.env", "contains no PEM certificate")]
    [InlineData("team", "team --provider entra", "--client-id is required")]
    [InlineData("team", "team --database-file Host=db;Password=hunter2", "does not exist")]
    public async Task Ask_InvalidAnswer_FailsAndChangesNothing(string valid, string invalid, string message)
    {
        _cli.WriteFile("other.pem", ServerCertificateBundle.Generate("other.test", DateTimeOffset.UtcNow));
        _cli.WriteFile("expired.pem", ServerCertificateBundle.Generate("cavra.test", DateTimeOffset.UtcNow.AddYears(-2)));
        var before = ReadAllFiles();

        var failure = await Should.ThrowAsync<CliFailureException>(() => SaveAsync(Complete.Replace(valid, invalid, StringComparison.Ordinal)));

        failure.Message.ShouldStartWith("answer_invalid: ");
        failure.Message.ShouldContain(message);
        failure.Message.ShouldNotContain("hunter2");
        ReadAllFiles().ShouldBe(before);
    }

    [Fact]
    public async Task Ask_OnTerminal_AsksAgainAfterInvalidAnswerAndOffersDefaults()
    {
        using var terminal = new CliTestHarness
        {
            IsTerminal = true,
            CanPrompt = true,
            Input = $"not a host\ncavra.test\n{_issuer.Address}/wrong\n{_issuer.Address}\n\n\n\n\nann@example.com, bob\n",
        };

        var answers = await AskAsync(terminal, "--provider generic", new ServerConfigurationFiles(Folder, _ => Task.CompletedTask));

        (answers.Address, answers.Provider!.ClientId, answers.Preset).ShouldBe(("https://cavra.test", "cavra-console", "team"));
        answers.Admins.ShouldBe(["ann@example.com", "bob"]);
        terminal.Error.ShouldContain("https://cavra.test/auth/callback");
    }

    [Theory]
    [InlineData("https://login.microsoftonline.com/t/v2.0", "{}", "entra")]
    [InlineData("https://accounts.google.com", "{}", "google")]
    [InlineData("https://acme.eu.auth0.com/", "{}", "auth0")]
    [InlineData("https://id.test/oauth2/default", """{"jwks_uri":"https://id.test/oauth2/default/v1/keys"}""", "okta")]
    [InlineData("https://id.test/realms/a", """{"token_endpoint":"https://id.test/realms/a/protocol/openid-connect/token"}""", "keycloak")]
    [InlineData("https://id.test", """{"issuer":"https://id.test","jwks_uri":"https://id.test/keys","device_authorization_endpoint":"/device/code"}""", "dex")]
    [InlineData("https://id.test", "{}", "generic")]
    public void DetectKind_DiscoveryDocument_NamesProvider(string issuer, string metadata, string kind) =>
        IdentityProviderProfile.DetectKind(new Uri(issuer), Client.ApiValue.Parse(metadata)).ShouldBe(kind);

    [Theory]
    [InlineData("keycloak", "https://id.test/realms/a", "`cavra` to the access token", false)]
    [InlineData("okta", "https://id.test", "`groups` claim to the ID token", true)]
    [InlineData("okta", "https://id.test/oauth2/default", "`groups` claim to the access token", false)]
    public void Registration_ProviderOmitsRolesByDefault_AsksForThem(string kind, string issuer, string instruction, bool hasGroupsScope)
    {
        var provider = new IdentityProviderProfile(kind, issuer, issuer + "/keys", null, []);

        string.Join('\n', provider.DescribeRegistration("https://cavra.test", null, null)).ShouldContain(instruction);
        foreach (var setting in new[] { "CAVRA_CONSOLE__SCOPE", "CAVRA_CLI__SCOPE" })
            provider.GetSettings("web", "cli")[setting]!.Contains("groups", StringComparison.Ordinal).ShouldBe(hasGroupsScope);
    }

    private string[] ReadAllFiles() =>
        [.. Directory.GetFiles(Folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(path => path + File.ReadAllText(path))];

    private Task<SetupAnswers> AskAsync(CliTestHarness cli, string arguments, ServerConfigurationFiles files)
    {
        var options = new SetupOptions();
        var command = new Command("setup");
        foreach (var option in options.All) command.Add(option);
        var parsed = command.Parse(
            arguments.Replace("ISSUER", _issuer.Address, StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries));
        parsed.Errors.ShouldBeEmpty();
        return new SetupQuestionnaire(cli.CreateContext(), options, parsed, files).AskAsync();
    }

    private async Task SaveAsync(string arguments, Func<string, Task>? onWrite = null)
    {
        var files = new ServerConfigurationFiles(Folder, onWrite ?? (_ => Task.CompletedTask));
        var answers = await AskAsync(_cli, arguments, files);
        await files.BeginAsync(answers);
        await files.SaveDatabaseAsync("Host=db");
        await files.SaveAnswersAsync(answers);
    }
}
