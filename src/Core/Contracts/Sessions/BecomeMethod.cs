using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>The privilege escalation program used to run commands as another user on a host.</summary>
[GenerateSerializer, Alias("cavra.become-method")]
[JsonConverter(typeof(SnakeCaseEnumConverter<BecomeMethod>))]
public enum BecomeMethod
{
    /// <summary>Use <c>sudo</c>.</summary>
    Sudo,

    /// <summary>Use OpenBSD's <c>doas</c>. It reads passwords only from a terminal, which steps do not have.</summary>
    Doas,
}
