using System.Net;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>An address that a server listens on, with the settings that change it. Startup errors name these settings.</summary>
public sealed record ListenerAddress(IPEndPoint EndPoint, Setting AddressSetting, Setting PortSetting);
