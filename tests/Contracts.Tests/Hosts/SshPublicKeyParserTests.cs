using Cavra.Actors.Hosts;

namespace Cavra.Actors.Contracts.Hosts;

public sealed class SshPublicKeyParserTests
{
    // These keys were generated for this test with ssh-keygen, which also printed the expected fingerprints.
    private const string Ed25519 = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    private const string Rsa =
        "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQDWSuLHYVtvAUtW+5niDuNV/LpKgnaMyL+b/NWQB9vCiVkAeikGWevWy5CGbGf0z8kdGE61/MVOalOcILMM"
        + "aAaKXdY/6Tn8PVf9HEECysbZXNlipZyAOnIJTjCCVOVLpcy09UcxOCWA0R/z9W26VsPRO1Op1fpY7lNyjeXaCMDS1ip0SgejNm0Gv+MDOqQo/lsU8QngXM9/"
        + "b26HvARQ3z7jjSiHK12fC9bD7tkv889eSbwN918jMJCAuHrlpT4N6oKlgJ6gwQ1tJiFwU+Q4ftGDG67mTYAQxGwbeR/VmCF/gqR5ZeZf8OdF+EW81/kE/ztE"
        + "HEG/TCpmdr1xSOPQ9JBV";

    private const string Nistp256 =
        "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBGHISSTypisgm3AXGLghzXCu8rih75CnCmHdh+QXj/Mktr3O"
        + "EVPDxM3WdNQPLAJebsgMQqAMgu6BLi7j6wlSfic=";

    private const string Nistp521 =
        "ecdsa-sha2-nistp521 AAAAE2VjZHNhLXNoYTItbmlzdHA1MjEAAAAIbmlzdHA1MjEAAACFBABoWDTys8JFHis7hs4OI4Qi+jqL5uTJEK9ySYJ9ilzFqeCV"
        + "7il1Hp0GsjoP1WvgO1n3tj3g9ekJ4CTAZitA/D/zzgFv5h0On11r1T3/rcP6cipkS5RpWyfcsanMZFbDBmzWmNf6IcAflJhuYqRj0c+twVcHy37zNosnEiqu"
        + "HqWv8/KTaA==";

    [Theory]
    [InlineData(Ed25519, "SHA256:bRlUo1gyVlEFsbrbGfLNxT5FrSuR1v1gG02Y4wXK+j8")]
    [InlineData(Rsa, "SHA256:NuqQ+6M5fxp3d0ATYdoZjz0L90pdj9hMNm/6UmGuIqE")]
    [InlineData(Nistp256, "SHA256:h/uaZx019aPo5D0vugChfKOsBYn4Yuk6qPkqj+gNSO8")]
    [InlineData(Nistp521, "SHA256:liTrZpDFVlXZqAWulv/e9fdZ4pYDmMqGGqWtNY7MxpE")]
    public void Parse_ValidKey_ReturnsKeyWithExpectedFingerprint(string text, string fingerprint)
    {
        SshPublicKeyParser.Parse(text, out var key).ShouldBeNull();

        key.ShouldBe(text);
        InventoryHost.ComputeKeyFingerprint(key).ShouldBe(fingerprint);
    }

    [Theory]
    [InlineData(Ed25519 + " root@web-1")]
    [InlineData("web-1,192.0.2.1 " + Ed25519)]
    [InlineData("[192.0.2.1]:2222 " + Ed25519 + " comment with blanks")]
    [InlineData("  " + Ed25519 + "  ")]
    public void Parse_KeyWithHostOrComment_ReturnsOnlyKey(string text)
    {
        SshPublicKeyParser.Parse(text, out var key).ShouldBeNull();

        key.ShouldBe(Ed25519);
    }

    [Theory]
    [InlineData("", "must look like")]
    [InlineData("ssh-ed25519", "must look like")]
    [InlineData("# web-1:22 SSH-2.0-OpenSSH_9.2", "unknown key type")]
    [InlineData("ssh-dss AAAAB3NzaC1kc3M=", "unknown key type")]
    [InlineData("ssh-ed25519 not*base64", "not valid base64")]
    [InlineData("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5T", "is not a valid ssh-ed25519 key")]
    [InlineData("ssh-rsa AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc", "does not match the key type")]
    [InlineData("ssh-ed25519 /////w==", "does not match the key type")]
    [InlineData("ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAQQ==", "is not a valid ssh-rsa key")]
    public void Parse_InvalidKey_ReturnsError(string text, string problem)
    {
        SshPublicKeyParser.Parse(text, out var key)!.ShouldContain(problem);

        key.ShouldBeEmpty();
    }
}
